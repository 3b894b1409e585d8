// What a CredentialChain and an S3 store need from the process: its variables, and TLS.
#pragma once
#include <functional>
#include <memory>

#include "config/properties.h"
#include "http/url.h"
#include "io/runtime.h"

namespace moldau::object_store {

config::Properties aws_environment();  // HOME and the AWS_* variables

// `trusted` is a PEM file; empty: the system's authorities.
Result<std::shared_ptr<io::Transport>> store_tls(io::Runtime& runtime, const std::string& trusted);
// If `secure` is null, the first https URL loads it.
std::function<Result<io::Transport*>(const http::Url&)> transports_by_url(
    io::Runtime& runtime, std::shared_ptr<io::Transport> secure, std::string trusted);

}  // namespace moldau::object_store
