// Whether the reader of standard output has taken what was written.
#pragma once
#include <functional>

namespace moldau::cmd {

// For Session::await_reader. Null if standard output is no pipe.
std::function<bool(const std::function<bool()>& stop)> output_pipe_waiter();

}  // namespace moldau::cmd
