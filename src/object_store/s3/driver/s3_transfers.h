// The calls of the S3 store that move an object's bytes. Each holds at most 1 MiB of a file in memory.
#pragma once
#include "object_store/s3/driver/s3_client.h"

namespace moldau::object_store {

std::shared_ptr<Operation<void>> make_s3_upload(std::shared_ptr<S3Client> client, ObjectStore::Put request);
std::shared_ptr<Operation<ObjectStore::Content>> make_s3_download(std::shared_ptr<S3Client> client,
                                                                  ObjectStore::Get request);

S3Call abort_call(const std::string& key, const std::string& upload_id);

}  // namespace moldau::object_store
