// The bytes of keys, values and headers as JSON, text and hex.
import type { Api } from "../api/types";
import { visible } from "./format";

export type Data = NonNullable<Api["Data"]>;

const MAX_JSON_DEPTH = 40; // indentation makes the text grow with the square of the depth
const BYTES_PER_LINE = 16;
const PREVIEW_LENGTH = 300;

export function bytesOf(data: Data): Uint8Array {
  if (data.text !== undefined) return new TextEncoder().encode(data.text);
  return Uint8Array.from(atob(data.base64 ?? ""), (character) => character.charCodeAt(0));
}

export function textOf(data: Data): string {
  return visible(data.text ?? new TextDecoder().decode(bytesOf(data)));
}

function hex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ");
}

export function hexDump(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += BYTES_PER_LINE) {
    const line = bytes.subarray(at, at + BYTES_PER_LINE);
    const ascii = Array.from(line, (byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : ".")).join("");
    lines.push(`${at.toString(16).padStart(6, "0")}  ${hex(line).padEnd(3 * BYTES_PER_LINE)} ${ascii}`);
  }
  return lines.join("\n");
}

/** False for bytes that are UTF-8 only by chance. */
export function isReadable(data: Data): boolean {
  return data.decode_error === undefined && (data.decoded ?? data.text) !== undefined;
}

/** The type and version of an internal record would fill its cell. */
function essenceOf({ decoded, text = "" }: Data): string {
  if (decoded?.format === "internal") return decoded.json.replace(/^\{[^{]*"data":(.*)\}$/s, "$1");
  return decoded?.json ?? text;
}

/** The start of the data, for a table's cell. */
export function preview(data: Data): string {
  const whole = essenceOf(data);
  const text = whole.slice(0, PREVIEW_LENGTH);
  if (isReadable(data)) return visible(text) + (text.length < whole.length ? "…" : "");
  return hex(bytesOf(data.base64 === undefined ? { text } : { base64: data.base64.slice(0, 64) }));
}

/**
 * Indents a JSON object or array; null for other text. Tokens are copied as they are, because parsing would round large
 * numbers and drop repeated keys.
 */
export function indentJson(text: string): string | null {
  if (!/^\s*[[{]/.test(text)) return null;
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  let result = "";
  let depth = 0;
  const newLine = (): string => `\n${"  ".repeat(depth)}`;
  for (const [token] of text.matchAll(/"(?:[^"\\]|\\.)*"|\[\s*\]|\{\s*\}|[[\]{}:,]|[^\s[\]{}:,]+/g)) {
    if (token === "{" || token === "[") {
      if (++depth > MAX_JSON_DEPTH) return null;
      result += token + newLine();
    } else if (token === "}" || token === "]") {
      --depth;
      result += newLine() + token;
    } else {
      result += token === "," ? token + newLine() : token === ":" ? ": " : token;
    }
  }
  return visible(result);
}

/** Bytes that the user typed in hex. Throws if they are not. */
export function fromHex(text: string): Data {
  const digits = text.replace(/\s/g, "");
  if (digits.length % 2 || /[^0-9a-f]/i.test(digits))
    throw new Error("Hex needs two digits for each byte, as in 0a ff.");
  return { base64: btoa(digits.replace(/../g, (pair) => String.fromCharCode(parseInt(pair, 16)))) };
}

/** Lines of the form name=value. Throws if one has no name. */
export function parsePairs(text: string): [string, string][] {
  return text
    .split(/\r?\n/)
    .filter((line) => line.trim())
    .map((line) => {
      const at = line.indexOf("=");
      const name = line.slice(0, Math.max(at, 0)).trim();
      if (!name) throw new Error(`Write name=value on each line, not "${line}".`);
      return [name, line.slice(at + 1).trim()];
    });
}
