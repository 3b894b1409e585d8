// Plans CreateAcls and DeleteAcls (KIP-140, KIP-801). Creating an ACL that exists succeeds and writes nothing.
#pragma once
#include "controller/state/controller_view.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/delete_acls.h"

namespace moldau {

Result<Plan<protocol::CreateAclsResponse>> plan_create_acls(const ControllerView& view,
                                                            const protocol::CreateAclsRequest& request,
                                                            RandomStream& random);

// The response points into the image.
Result<Plan<protocol::DeleteAclsResponse>> plan_delete_acls(const ControllerView& view,
                                                            const protocol::DeleteAclsRequest& request);

}  // namespace moldau
