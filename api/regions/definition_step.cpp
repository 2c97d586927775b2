// The JSON of steps and their answers. step_evaluation.h evaluates them.
#include "api/regions/definition_step.h"

#include "api/internal/shapes.h"
#include "api/operations/shared/common.h"
#include "api/record_codec.h"

namespace stator::api {
namespace {

constexpr Member kScaledWritesMembers[] = {{"Region", &kText}, {"Index", &kText}, {"Units", &kNumber}};
constexpr Shape kScaledWrites = structure_of("ScaledWrites", kScaledWritesMembers);
constexpr Shape kScaledWritesList = list_of("ScaledWritesList", kScaledWrites);
constexpr Shape kStepRegions = list_of("Regions", kText);
constexpr Shape kStepNumbers = list_of("Numbers", kNumber);
constexpr Shape kStepFlag = boolean_of("Flag");
constexpr Member kDefinitionStepMembers[] = {
    {"Kind", &kNumber, kRequired},
    {"Table", &kText, kRequired},
    {"Id", &kNumber},
    {"Round", &kNumber},
    {"Proposer", &kText},
    {"From", &kText},
    {"Definition", &kText},
    {"Scaled", &kScaledWritesList},
    {"Epoch", &kNumber},
    {"Intent", &kNumber},
    {"Key", &kText},
    {"Regions", &kStepRegions},
    {"Operation", &kText},
    {"Body", &kText},
    {"Removed", &kStepNumbers},
    {"Activate", &kStepFlag},
    {"StaleEpoch", &kNumber},
    {"Prepared", &kNumber},
    {"JournalBase", &kNumber},
    {"Damaged", &kNumber},
    {"Urgent", &kStepFlag},
    {"Authorized", &kNumber},
    {"Released", &kStepNumbers},
    {"EvidenceEpoch", &kNumber},
    {"OlderRegion", &kText},
};
constexpr Shape kDefinitionStepInput = structure_of("ChangeDefinitionInput", kDefinitionStepMembers);

void definition_step_fields(json::Fields& field, DefinitionStep& step) {
  field("Kind", step.kind);
  field("Table", step.table);
  field("Id", step.id);
  field("Epoch", step.epoch);
  ballot_fields(field, step.ballot);
  field("From", step.from);
  field("Definition", step.definition);
  field.objects("Scaled", step.scaled, scaled_writes_fields);
  field("Intent", step.intent);
  field("Key", step.kms_key);
  field("Regions", step.regions, json::kCoerce);
  field("Operation", step.operation);
  field.text("Body", step.body, json::base64,
             [](std::string_view text) { return json::is_base64(text) ? json::unbase64(text) : ""; });
  field("Removed", step.removed);
  field("Activate", step.activate, json::kCoerce);
  field("Prepared", step.prepared);
  field("JournalBase", step.journal_base);
  field("Damaged", step.damaged);
  field("Urgent", step.urgent, json::kCoerce);
  field("Authorized", step.authorized);
  field("Released", step.released);
  field("EvidenceEpoch", step.evidence_epoch);
  field("StaleEpoch", step.stale_epoch);
  field("OlderRegion", step.older_region, json::kOmitEmpty);
}

void step_answer_fields(json::Fields& field, StepAnswer& answer) {
  field("Verdict", answer.verdict);
  field("Id", answer.id);
  ballot_fields(field, answer.ballot);
  field("Definition", answer.definition);
  field("Text", answer.text);
  field("ReadsVectorIndexes", answer.reads_vector_indexes, json::kOmitEmpty);
}

struct DefinitionStepRequest : Request {
  DefinitionStep step;
};

Result<std::shared_ptr<Request>> read_definition_step(const json::Value& body) {
  auto step = json::read_fields(body, definition_step_fields);
  if (!step || table_name_of(step->table) != step->table) return validation_error("That is not the name of a table");
  auto request = std::make_shared<DefinitionStepRequest>();
  request->table_name = request->table_given = step->table;
  request->step = std::move(*step);
  return std::shared_ptr<Request>(std::move(request));
}

TypedCall definition_step_call(DefinitionStep step) {
  DefinitionStepRequest request;
  request.table_name = request.table_given = step.table;
  request.step = std::move(step);
  return typed_call(kChangeDefinition, std::move(request),
                    [](const DefinitionStepRequest& sent) { return definition_step_body(sent.step); });
}

Evaluation evaluate_step_request(const TableView& tables, const Request& request, model::Stamp now) {
  return evaluate_definition_step(tables, static_cast<const DefinitionStepRequest&>(request).step, now);
}

}  // namespace

constinit const RecordOperation kChangeDefinition("ChangeDefinition", kDefinitionStepInput, true, read_definition_step,
                                                  evaluate_step_request);

std::string definition_step_body(const DefinitionStep& step) { return json::encode(step, definition_step_fields); }

TypedCall journal_ended_step(const model::Table& table) {
  DefinitionStep step;
  step.kind = DefinitionStep::Kind::kJournalEnded;
  step.table = model::client_name(table);
  step.id = table.replication->global_id;
  return definition_step_call(std::move(step));
}

TypedCall own_damage_step(const model::Table& table) {
  DefinitionStep step;
  step.kind = DefinitionStep::Kind::kDamaged;
  step.table = model::client_name(table);
  step.id = table.replication->global_id;
  step.damaged = table.replication->self;
  return definition_step_call(std::move(step));
}

StaticAnswer encode_step_answer(const StepAnswer& answer) { return {json::encode(answer, step_answer_fields)}; }

StepAnswer decode_step_answer(const Result<Answer>& result) {
  StepAnswer answer;
  answer.verdict = StepAnswer::Verdict::kBusy;
  if (!result) answer.text = result.error().message;
  const auto* encoded = result ? std::get_if<StaticAnswer>(&*result) : nullptr;
  if (encoded == nullptr) return answer;
  return json::decode(encoded->json, step_answer_fields).value_or(answer);
}

}  // namespace stator::api
