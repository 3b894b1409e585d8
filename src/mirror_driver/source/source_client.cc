#include "mirror_driver/source/source_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "client/endpoints.h"
#include "config/suggestion.h"
#include "config/value.h"

namespace moldau::mirror {
namespace {

constexpr size_t kMostLearnt = 5;

std::vector<std::string> keys_without_effect(const config::Properties& file, const std::string& name) {
  constexpr size_t kMostWarnings = 20, kLongestKey = 100;
  const auto given = file.find("security.protocol");
  const std::string protocol = given == file.end() ? "" : lower_case(config::trim(given->second));
  std::vector<std::string> warnings;
  for (const auto& [key, value] : file) {
    const bool is_for_tls = key.starts_with("ssl."), is_for_sasl = key.starts_with("sasl.");
    if (key == "bootstrap.servers" || key == "client.id" || key == "security.protocol" ||
        (is_for_tls && protocol.ends_with("ssl")) || (is_for_sasl && protocol.starts_with("sasl")) ||
        warnings.size() == kMostWarnings)
      continue;
    // A line without a value may be the rest of a password.
    const std::string what =
        value.empty() || key.size() > kLongestKey ? "a line without a value" : "the key " + key;
    warnings.push_back(fmt::format("{}.properties: {} has no effect. {}", name, what,
                                   is_for_tls || is_for_sasl
                                       ? "Check security.protocol"
                                       : "The file has only the source's address and login; options such as "
                                         "--topics choose what is copied"));
  }
  return warnings;
}

Result<std::shared_ptr<const SourceAccess>> parse_access(const SourceFiles& files, const std::string& name,
                                                         std::string_view text) {
  TRY_ASSIGN(config::PropertiesFile file, config::read_properties_file(text));
  for (const auto& [key, value] : file.properties) {  // a mistyped key could turn TLS off
    const std::string meant(config::nearest_word(key, {"bootstrap.servers", "security.protocol"}));
    if (!meant.empty() && !file.properties.contains(meant))
      return invalid_config(fmt::format("the key {} is not known; did you mean {}?", key, meant));
  }
  TRY_ASSIGN(auto bootstrap,
             client::parse_endpoints("bootstrap.servers", file.properties["bootstrap.servers"], 9092));
  TRY_ASSIGN(auto security, client::ClientSecurity::load(files.runtime, file.properties));
  const std::string& client_id =
      file.properties.try_emplace("client.id", "moldau-mirror-" + name).first->second;
  return std::make_shared<const SourceAccess>(SourceAccess{files.runtime, files.software_version, client_id,
                                                           std::move(bootstrap), std::move(security),
                                                           keys_without_effect(file.properties, name)});
}

Result<std::shared_ptr<const SourceAccess>> read_access(const SourceFiles& files, const std::string& name) {
  const std::string path = fmt::format("{}/{}.properties", files.directory, name);
  const auto text = files.runtime.files().read_whole(path, 1 << 20);
  if (!text)
    return invalid_config(text.error().message +
                          ". Each broker needs this file, with the source's bootstrap.servers");
  auto access = parse_access(files, name, *text);
  if (!access) return invalid_config(fmt::format("{}: {}", path, access.error().message));
  return access;
}

}  // namespace

void SourceClient::describe(SourceLink::TopicNames topics, SourceLink::OnView done) {
  topics_ = std::move(topics);
  done_ = std::move(done);
  if (!is_outdated_) return ask();
  link_.reset();
  files_.runtime.pool().call(
      lane_, [files = files_, name = name_] { return read_access(files, name); },
      lifetime_.guard([this](auto access) { on_read(std::move(access)); }));
}

void SourceClient::on_read(Result<std::shared_ptr<const SourceAccess>> access) {
  if (!access) return std::exchange(done_, nullptr)(std::unexpected(access.error()));
  if (access_ && access_->bootstrap != (*access)->bootstrap) learnt_.clear();
  access_ = *std::move(access);
  is_outdated_ = false;
  untried_ = access_->bootstrap;
  for (const io::Endpoint& at : learnt_)
    if (std::ranges::find(untried_, at) == untried_.end()) untried_.push_back(at);
  std::ranges::rotate(untried_, untried_.begin() + (reads_++ % std::ssize(untried_)));
  ask();
}

void SourceClient::ask() {
  if (!link_) {
    link_ = std::make_unique<SourceLink>(lane_, access_, untried_.front());
    untried_.erase(untried_.begin());
  }
  link_->describe(topics_, [this](Result<SourceView> view) { on_view(std::move(view)); });
}

void SourceClient::on_view(Result<SourceView> view) {
  if (view) {
    learnt_.clear();
    for (const auto& [id, broker] : view->brokers)
      if (learnt_.size() < kMostLearnt) learnt_.push_back({broker.host, broker.port});
  } else {
    link_.reset();
    if (!untried_.empty()) return ask();
    reconnect();
  }
  std::exchange(done_, nullptr)(std::move(view));
}

std::unique_ptr<SourceLink> SourceClient::open(const SourceView::Address& broker) const {
  return std::make_unique<SourceLink>(lane_, access_, io::Endpoint{broker.host, broker.port});
}

}  // namespace moldau::mirror
