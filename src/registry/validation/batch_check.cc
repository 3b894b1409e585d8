#include "registry/validation/batch_check.h"

#include <fmt/format.h>

#include "base/quote.h"

namespace moldau::registry {
namespace {

constexpr int64_t kWorkOnLane = 500'000;  // a few milliseconds
constexpr int64_t kMinWorkInPool = 10'000'000;
constexpr int64_t kWorkPerRecordByte = 200;
constexpr size_t kWorkPerPart = 10, kWorkPerFault = 200;
constexpr size_t kMaxLookups = 1000, kMaxMissing = 10;

std::string_view part_name(Part part) {
  return part == Part::kKey ? "key" : "value";
}

// Of a schema that can be compiled.
std::string_view name_of_record(const KnownSchema& schema, const Payload& payload, SubjectStrategy strategy) {
  return strategy == SubjectStrategy::kTopicName || !schema.codec ? ""
                                                                  : (*schema.codec)->record_name(payload);
}

}  // namespace

void BatchCheck::begin_pass(bool is_on_lane) {
  pass_ = {};
  known_ = supplier_.known();
  work_ = WorkBudget(is_on_lane ? kWorkOnLane : kMinWorkInPool);
  is_on_lane_ = is_on_lane;
  allowed_ = {};
}

void BatchCheck::answer(SchemaName name, Answer answer) {
  wanted_.erase(name);
  if (!answer && ++missing_ == kMaxMissing) give_up();
  answers_.emplace(name, std::move(answer));
}

void BatchCheck::give_up() {
  has_given_up_ = true;
  wanted_.clear();
}

Status BatchCheck::check(const RecordView& record) {
  if (pass_.is_too_costly) return {};
  // What an earlier record has overspent is not held against this one.
  if (!is_on_lane_) work_.add((kWorkPerRecordByte * record.size) + std::max<int64_t>(-work_.left(), 0));
  is_unchecked_ = false;
  Status checked;
  if (rules_->key && record.key) checked = check_part(record, Part::kKey, *rules_->key);
  if (checked && rules_->value && record.value) checked = check_part(record, Part::kValue, *rules_->value);
  pass_.is_too_costly = !work_.spend(checked ? kWorkPerPart : kWorkPerFault) && is_on_lane_;
  if (checked && is_unchecked_) ++pass_.unchecked;
  if (checked) return {};
  if (pass_.invalid++ == 0) pass_.first_fault = checked.error().message;
  return rules_->refuses ? checked : Status();
}

Status BatchCheck::check_part(const RecordView& record, Part part, SubjectStrategy strategy) {
  TRY_ASSIGN(const std::optional<NamedPayload> named, read_schema_name(record, part));
  if (!named) return invalid_request(fmt::format("the {} has no schema id", part_name(part)));
  TRY_ASSIGN(const KnownSchema* schema, find_allowed(*named, part, strategy));
  if (!schema || schema->is_encrypted) return {};
  if (!schema->codec)
    return invalid_request(fmt::format("the {} cannot be checked against schema {}: {}", part_name(part),
                                       named->schema.text(), schema->codec.error().message));
  const Status checked = (*schema->codec)->check(named->payload, work_);
  if (checked) return {};
  return invalid_request(fmt::format("the {} does not match schema {}: {}", part_name(part),
                                     named->schema.text(), checked.error().message));
}

// Null: that is not known yet.
Result<const KnownSchema*> BatchCheck::find_allowed(const NamedPayload& named, Part part,
                                                    SubjectStrategy strategy) {
  Allowed& last = allowed_[static_cast<size_t>(part)];
  if (last.schema && last.name == named.schema &&
      last.record_name == name_of_record(*last.schema, named.payload, strategy))
    return last.schema;
  const auto allow = [&](const KnownSchema& schema) {
    if (!schema.is_used.load()) schema.is_used = true;
    last = {named.schema, &schema, name_of_record(schema, named.payload, strategy)};
    return &schema;
  };
  if (const auto answer = answers_.find(named.schema); answer != answers_.end()) {
    if (!answer->second)
      return invalid_request(fmt::format("the {} names schema {}, but {}", part_name(part),
                                         named.schema.text(), answer->second.error().message));
    TRY(check_subject(**answer->second, named, part, strategy));
    return allow(**answer->second);
  }
  if (const auto* cached = known_.find(named.schema);
      cached && check_subject(**cached, named, part, strategy))
    return allow(**cached);
  if (!has_given_up_ && answers_.size() >= kMaxLookups)
    return invalid_request(fmt::format("the batch has more than {} schemas", kMaxLookups));
  is_unchecked_ = true;
  pass_.lacks_schemas = !has_given_up_;
  if (!has_given_up_ && answers_.size() + wanted_.size() < kMaxLookups) wanted_.insert(named.schema);
  return nullptr;
}

Status BatchCheck::check_subject(const KnownSchema& schema, const NamedPayload& named, Part part,
                                 SubjectStrategy strategy) const {
  std::string subject(strategy == SubjectStrategy::kTopicName
                          ? part_name(part)
                          : name_of_record(schema, named.payload, strategy));
  if (subject.empty())
    return invalid_request(
        fmt::format("the {} has no record name in schema {}, which the subject name strategy needs",
                    part_name(part), named.schema.text()));
  if (strategy != SubjectStrategy::kRecordName) subject = rules_->topic + '-' + subject;
  if (schema.subjects.contains(subject)) return {};
  return invalid_request(fmt::format("the {} names schema {}, which is not registered under the subject {}",
                                     part_name(part), named.schema.text(), quote(subject, subject.size())));
}

}  // namespace moldau::registry
