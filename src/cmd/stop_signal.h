// Lets a command finish its work after SIGINT, SIGTERM or SIGHUP.
#pragma once
#include <functional>

namespace moldau::cmd {

// Installs the handlers. The result says whether such a signal has arrived. Another one, a second or more later, ends the
// process at once. Earlier repeats are ignored, because timeout(1) sends its signal twice.
std::function<bool()> catch_stop_signals();

}  // namespace moldau::cmd
