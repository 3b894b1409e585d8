// SourceClient: finds the brokers of a mirror's source. It reads the file NAME.properties again for each new connection to them, so no
// secret is stored elsewhere, and a new password needs no command. Owner: one lane.
#pragma once
#include "mirror_driver/source/source_link.h"

namespace moldau::mirror {

struct SourceFiles {
  io::Runtime& runtime;
  std::string directory;  // moldau.mirror.sources.dir
  std::string software_version;
};

class SourceClient {
 public:
  SourceClient(io::Lane& lane, SourceFiles files, std::string name)
      : lane_(lane), files_(std::move(files)), name_(std::move(name)) {}

  // One call at a time. It tries each known address once.
  void describe(SourceLink::TopicNames topics, SourceLink::OnView done);
  // Makes the next describe() read the file again, and begin with another address: a broker may be cut off from its cluster.
  void reconnect() { is_outdated_ = true; }
  // These three need a describe() that has succeeded, and none that has begun since.
  SourceLink& any_broker() { return *link_; }
  const std::vector<std::string>& file_warnings() const { return access_->warnings; }
  std::unique_ptr<SourceLink> open(const SourceView::Address& broker) const;

 private:
  void on_read(Result<std::shared_ptr<const SourceAccess>> access);
  void ask();
  void on_view(Result<SourceView> view);

  io::Lane& lane_;
  const SourceFiles files_;
  const std::string name_;
  std::shared_ptr<const SourceAccess> access_;
  std::unique_ptr<SourceLink> link_;
  bool is_outdated_ = true;
  int64_t reads_ = 0;
  std::vector<io::Endpoint> learnt_, untried_;
  SourceLink::TopicNames topics_;
  SourceLink::OnView done_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::mirror
