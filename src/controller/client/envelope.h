// Envelopes: a client's request on its way through a broker to the active controller, with who sent it (KIP-590).
#pragma once
#include "base/result.h"
#include "ports/controller.h"
#include "protocol/api_info.h"
#include "protocol/codec.h"

namespace moldau {

// Appends the body of an Envelope request around `request` (header and body, without the length).
void write_envelope(Bytes request, const ports::Client& client, int16_t version, protocol::Encoder& out);

// A request with its header, as a client would have sent it, without the length.
Buffer encode_as_client(const protocol::AnyMessage& request, const ports::RequestContext& context);

// What is in the answer's envelope: header and body, without the length; it shares the frame. Errors: the envelope's own;
// CORRUPT_MESSAGE if it can't be read.
Result<Buffer> open_envelope_answer(const Buffer& frame, size_t body, int16_t version);

}  // namespace moldau
