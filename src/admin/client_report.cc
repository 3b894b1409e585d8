#include "admin/client_report.h"

#include <algorithm>
#include <map>

#include "base/json/json.h"

namespace moldau::admin {
namespace {

struct ClientTotals {
  size_t connections = 0;
  ports::ClientRates rates;
  Duration age{};  // of the oldest connection

  void add(const ports::ClientSample& connection) {
    ++connections;
    rates.requests += connection.rates.requests;
    rates.bytes_in += connection.rates.bytes_in;
    rates.bytes_out += connection.rates.bytes_out;
    age = std::max(age, connection.age);
  }
};

json::Object client_to_json(const ports::ClientSample::Identity& client, const ClientTotals& totals) {
  return {{"client_id", client.client_id},
          {"user", client.user},
          {"host", client.host},
          {"listener", client.listener},
          {"software", client.software},
          {"version", client.version},
          {"connections", totals.connections},
          {"age_ms", to_ms(totals.age)},
          {"request_rate", totals.rates.requests},
          {"bytes_in_rate", totals.rates.bytes_in},
          {"bytes_out_rate", totals.rates.bytes_out}};
}

}  // namespace

std::string clients_json(std::span<const std::vector<ports::ClientSample>> lanes) {
  using Clients = std::map<ports::ClientSample::Identity, ClientTotals>;
  Clients clients;
  for (const auto& lane : lanes)
    for (const ports::ClientSample& connection : lane) clients[connection.identity].add(connection);
  std::multimap<double, const Clients::value_type*, std::greater<>> by_rate;
  for (const auto& client : clients)
    by_rate.emplace(client.second.rates.bytes_in + client.second.rates.bytes_out, &client);
  json::Array rows;
  for (const auto& [rate, client] : by_rate) {
    if (rows.size() == kMaxReportedClients) break;
    rows.push_back(client_to_json(client->first, client->second));
  }
  return json::serialize(json::Object{{"total", clients.size()}, {"clients", std::move(rows)}});
}

}  // namespace moldau::admin
