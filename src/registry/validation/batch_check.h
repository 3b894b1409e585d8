// BatchCheck: checks the records of one batch against their schemas.
//
// Invariants
//   FreshRefusals  a record is refused for its id or its subject only by a lookup that began after the batch had arrived
//   BoundedWork    the work grows with the size of the records, and a batch causes few lookups that find nothing
#pragma once
#include <functional>
#include <map>
#include <set>

#include "registry/validation/known_schema.h"
#include "replication/waits/schema_check.h"

namespace moldau::registry {

class BatchCheck;

class SchemaSupplier {
 public:
  virtual ~SchemaSupplier() = default;
  virtual KnownSchemas known() const = 0;  // any thread may call it
  // Calls answer() until wanted() is empty, or else give_up(). Then `done` runs on `lane`.
  virtual void load(std::shared_ptr<BatchCheck> check, io::Lane& lane, io::Task done) = 0;
};

class BatchCheck final : public SchemaCheck, public std::enable_shared_from_this<BatchCheck> {
 public:
  // The error says why the registry has no such schema.
  using Answer = Result<std::shared_ptr<const KnownSchema>>;

  BatchCheck(SchemaSupplier& supplier, std::shared_ptr<const SchemaRules> rules)
      : supplier_(supplier), rules_(std::move(rules)) {}

  void begin_pass(bool is_on_lane) override;
  Status check(const RecordView& record) override;
  const Pass& pass() const override { return pass_; }
  void load(io::Lane& lane, io::Task done) override {
    supplier_.load(shared_from_this(), lane, std::move(done));
  }

  const std::set<SchemaName>& wanted() const { return wanted_; }
  void answer(SchemaName name, Answer answer);
  void give_up();

 private:
  // The last schema that a part was allowed to have.
  struct Allowed {
    SchemaName name;
    const KnownSchema* schema = nullptr;
    std::string_view record_name;
  };

  Status check_part(const RecordView& record, Part part, SubjectStrategy strategy);
  Result<const KnownSchema*> find_allowed(const NamedPayload& named, Part part, SubjectStrategy strategy);
  Status check_subject(const KnownSchema& schema, const NamedPayload& named, Part part,
                       SubjectStrategy strategy) const;

  SchemaSupplier& supplier_;
  const std::shared_ptr<const SchemaRules> rules_;
  std::map<SchemaName, Answer> answers_;
  std::set<SchemaName> wanted_;
  size_t missing_ = 0;  // of the answers
  bool has_given_up_ = false;

  // ---- of the pass
  Pass pass_;
  KnownSchemas known_;
  WorkBudget work_{0};
  bool is_on_lane_ = false;
  bool is_unchecked_ = false;       // the present record
  std::array<Allowed, 2> allowed_;  // by Part
};

}  // namespace moldau::registry
