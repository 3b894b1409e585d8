// Plans CreateAcls and DeleteAcls (KIP-140, KIP-801). Creating an ACL that exists succeeds and writes nothing.
#pragma once
#include <map>

#include "controller/state/controller_view.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/delete_acls.h"

namespace moldau {

// The image's ACLs by their content. Follows the image when it is used, so that a request does not walk over all ACLs.
class AclIndex {
 public:
  using Contents = std::multimap<StandardAcl, Uuid>;
  const Contents& update(const ClusterImage& image);

 private:
  PersistentMap<Uuid, StandardAcl> indexed_;
  Contents contents_;
};

Result<Plan<protocol::CreateAclsResponse>> plan_create_acls(const ControllerView& view,
                                                            const protocol::CreateAclsRequest& request,
                                                            AclIndex& index, RandomStream& random);

// The response points into the image.
Result<Plan<protocol::DeleteAclsResponse>> plan_delete_acls(const ControllerView& view,
                                                            const protocol::DeleteAclsRequest& request,
                                                            AclIndex& index);

}  // namespace moldau
