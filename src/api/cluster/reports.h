// What DescribeQuorum and DescribeCluster share when a request asks for a report (protocol/reports.h).
#pragma once
#include <algorithm>
#include <initializer_list>
#include <string>
#include <utility>

#include "api/services.h"

namespace moldau::api {

// The response has the report or an error, and nothing else. `kinds`: the reports of the call's API.
template <class Response>
void reply_with_report(Services& services, Call call, const ports::ReportRequest& request,
                       std::initializer_list<ReportKind> kinds) {
  if (!services.reports || std::ranges::find(kinds, request.kind) == kinds.end())
    return call.refuse_whole(
        {ErrorCode::kInvalidRequest, "Unknown report " + std::to_string(std::to_underlying(request.kind))});
  io::Lane& lane = call.lane();
  call.take_frame();
  services.reports->report(lane, request,
                           [call = std::move(call)](const ports::ReportsPort::Report& report) mutable {
                             if (!report) return call.refuse_whole(report.error());
                             Response response;
                             response.report = as_bytes(**report);
                             call.reply(response);
                           });
}

}  // namespace moldau::api
