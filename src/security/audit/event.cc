#include "security/audit/event.h"

#include <fmt/chrono.h>

#include "base/escape.h"
#include "base/json/json.h"

namespace moldau::audit {

std::string detail(std::string_view name, std::string_view text) {
  json::Object object;
  object[name] = text.substr(0, kMaxTextBytes);
  return json::serialize(object);
}

void shorten_texts(Event& event) {
  for (std::string* text : {&event.actor.user, &event.actor.client, &event.action, &event.resource})
    if (text->size() > kMaxTextBytes) *text = text->substr(0, kMaxTextBytes) + "...";
}

std::string format_event(const Event& event, WallMs time, int32_t node) {
  constexpr std::string_view kKinds[] = {"change", "login", "denial", "read", "write"};
  const auto known = [](const std::string& text) { return text.empty() ? json::Value() : json::Value(text); };
  std::string line = json::serialize(json::Object{
      {"time", fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(time / 1000), time % 1000)},
      {"node", node},
      {"event", kKinds[static_cast<size_t>(event.kind)]},
      {"user", known(event.actor.user)},
      {"address", known(event.actor.host)},
      {"client", known(event.actor.client)},
      {"action", known(event.action)},
      {"resource", known(event.resource)},
      {"result", known(event.result)},
      {"count", event.count},
      {"forwarded", event.actor.forwarded}});
  if (!event.details.empty()) line.insert(line.size() - 1, R"(,"details":)" + event.details);
  return escape_controls(line);
}

}  // namespace moldau::audit
