#include "cli/mirror/mirror_session.h"

#include <fmt/format.h>

#include "config/resolution.h"
#include "mirror/source_view.h"

namespace moldau::cli {

Status confirm_mirror_change(Session& session, bool yes, const std::string& effect) {
  if (yes || (session.interactive && session.confirm(effect + " Continue?"))) return {};
  return fail(ErrorCode::kPolicyViolation, effect + " Nothing was changed; --yes confirms it.");
}

Status with_mirror_source(Session& session, const MirrorStatus& status, const std::string& path,
                          const std::function<Status(Cluster&)>& use) {
  const config::Properties none;
  const std::string usual = fmt::format(
      "{}/{}.properties",
      config::broker_value(*config::find_broker_key("moldau.mirror.sources.dir"), {none}).value_or(""),
      status.name);
  if (path.empty() && !session.read_file(usual))
    return invalid_request(fmt::format(
        "this command reads the source too: give --source FILE, because {} cannot be read here", usual));
  return session.with_other_cluster(path.empty() ? usual : path, [&](Cluster& source) -> Status {
    TRY_ASSIGN(const auto metadata, source.metadata({}));
    TRY_ASSIGN(const auto view, mirror::SourceView::of(metadata.message));
    TRY(view.check_cluster(status.settings.get(mirror::kSourceClusterId)));
    return use(source);
  });
}

}  // namespace moldau::cli
