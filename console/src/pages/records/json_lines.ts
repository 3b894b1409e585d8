// A record as a line of `moldau consume --format json`.
// Decoded JSON is copied as text, because parsing would round its 64-bit numbers.
import type { Api } from "../../api/types";
import { bytesOf, type Data } from "../../lib/data";

/** `members` has JSON texts. */
function objectText(members: Record<string, string | undefined>): string {
  return `{${Object.entries(members)
    .flatMap(([name, text]) => (text === undefined ? [] : `"${name}":${text}`))
    .join()}}`;
}

function base64Of(data: Data): string {
  return data.base64 ?? btoa(Array.from(bytesOf(data), (byte) => String.fromCharCode(byte)).join(""));
}

function membersOf(name: string, data: Api["Data"]): Record<string, string | undefined> {
  if (data === null) return { [name]: "null" };
  const { decoded, decode_error: error, text } = data;
  if (decoded && !decoded.truncated)
    return {
      [name]: decoded.json,
      [`${name}_schema`]: JSON.stringify({
        format: decoded.format,
        id: decoded.schema_id,
        message: decoded.message,
        note: decoded.note,
      }),
    };
  const isText = text !== undefined && !decoded && !error;
  return {
    ...(isText ? { [name]: JSON.stringify(text) } : { [`${name}_base64`]: JSON.stringify(base64Of(data)) }),
    [`${name}_error`]: error && JSON.stringify(error),
    [`${name}_truncated`]: data.truncated?.toString(),
  };
}

export function jsonLine(topic: string, record: Api["Record"]): string {
  const headers = record.headers.map(({ key, value }) =>
    objectText({ key: JSON.stringify(key), ...membersOf("value", value) }),
  );
  const line = objectText({
    topic: JSON.stringify(topic),
    partition: String(record.partition),
    offset: String(record.offset),
    timestamp: record.timestamp_text ?? String(record.timestamp),
    ...membersOf("key", record.key),
    ...membersOf("value", record.value),
    headers: `[${headers.join()}]`,
    headers_truncated: record.headers_truncated?.toString(),
  });
  return `${line}\n`;
}
