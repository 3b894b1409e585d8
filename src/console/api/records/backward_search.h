// search_backwards: search_records for the starts `newest` and `before`.
//
// Fetch reads only forwards, and offsets may be unused (compaction) or hidden (transactions). So the search fetches a window
// of offsets below its position. If the response reaches the position, it reads the batches in reverse and widens the window.
// Otherwise it narrows the window and fetches again.
#pragma once
#include "console/api/records/record_search.h"

namespace moldau::console {

Result<json::Object> search_backwards(RecordSource& source, const RecordQuery& query,
                                      const SearchLimits& limits);

}  // namespace moldau::console
