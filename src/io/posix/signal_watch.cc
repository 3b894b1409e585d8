#include "io/posix/signal_watch.h"

#include <signal.h>

namespace moldau::io {

SignalWatch::SignalWatch(PosixLane& lane, Handler handler)
    : signals_(lane.executor(), SIGTERM, SIGINT), handler_(std::move(handler)) {
  struct sigaction hangup {};
  ::sigaction(SIGHUP, nullptr, &hangup);
  if (hangup.sa_handler != SIG_IGN) signals_.add(SIGHUP);  // under nohup it stays ignored
  wait();
}

SignalWatch::~SignalWatch() {
  if (!signalled_) return;
  for (const int number : {SIGTERM, SIGINT, SIGHUP}) {
    boost::system::error_code ignored;
    signals_.remove(number, ignored);  // restores the default action
    ::signal(number, SIG_IGN);
  }
}

void SignalWatch::wait() {
  signals_.async_wait([this](boost::system::error_code error, int signal) {
    if (error) return;
    signalled_ = true;
    handler_(signal);
    wait();
  });
}

}  // namespace moldau::io
