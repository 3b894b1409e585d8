// MirrorsPort: the mirrors of this broker, for request handlers. Any lane may call it.
#pragma once
#include "ports/request_context.h"
#include "protocol/messages/copy_batches.h"
#include "protocol/messages/describe_mirror.h"

namespace moldau::ports {

struct MirrorQuery {  // as in DescribeMirror
  std::string name;
  bool probe = false;
  bool refresh = false;
};

class MirrorsPort {
 public:
  using Described = Answer<protocol::DescribeMirrorResponse>;

  virtual ~MirrorsPort() = default;
  virtual void describe(io::Lane& from, MirrorQuery query, Described done) = 0;
  // The request's records lie in its frame.
  virtual void copy(io::Lane& from, Kept<protocol::CopyBatchesRequest> request,
                    Answer<protocol::CopyBatchesResponse> done) = 0;
};

}  // namespace moldau::ports
