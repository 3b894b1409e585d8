// How the produce form turns the text of a key or a value into bytes.
import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { parseInteger } from "../../lib/address";
import { fromHex } from "../../lib/data";
import { Select, TextField } from "../../parts/fields";

const LOCAL = "local:"; // precedes the name of a message in the node's .proto files

export const AS_TEXT = { kind: "text", subject: "", version: "", message: "" };
type Encoding = typeof AS_TEXT;

/** JSON is sent as text, so that its 64-bit numbers stay exact. */
export function encoded(text: string, { kind, subject, version, message }: Encoding): object {
  if (kind.startsWith(LOCAL)) return { json: text, message: kind.slice(LOCAL.length) };
  if (kind === "registry") return { json: text, subject, version: parseInteger(version), message };
  return kind === "hex" ? fromHex(text) : { text };
}

interface EncodingProps {
  part: "Key" | "Value";
  formats: Api["RecordFormats"];
  value: Encoding;
  onChange: (value: Encoding) => void;
}

export function EncodingFields({ part, formats, value, onChange }: EncodingProps): VNode {
  const field = (key: keyof Encoding): { value: string; onChange: (text: string) => void } => ({
    value: value[key],
    onChange: (text) => onChange({ ...value, [key]: text }),
  });
  const kinds = {
    text: "UTF-8 text",
    hex: "Hex",
    ...(formats.registry && { registry: "JSON, by a registry schema" }),
    ...Object.fromEntries(formats.messages.map((name) => [LOCAL + name, `JSON, as ${name}`])),
  };
  return (
    <div class="encoding">
      <Select label={`${part} encoding`} options={kinds} {...field("kind")} />
      {value.kind === "registry" && (
        <>
          <TextField label={`${part} subject`} required {...field("subject")} />
          <div class="columns">
            <TextField label="Version" kind="integer" placeholder="Latest" {...field("version")} />
            <TextField label="Protobuf message" placeholder="First" {...field("message")} />
          </div>
        </>
      )}
    </div>
  );
}
