// Splits JSON text without parsing it, which would round large numbers. The text may be truncated.

export interface Token {
  text: string;
  /** Undefined for punctuation and white space. */
  kind: "name" | "string" | "number" | "word" | undefined;
}

const TOKEN = /("(?:[^"\\]|\\.?)*"?)(?=(\s*:)?)|([^\s"[\]{}:,]+)|\s+|./gs;

/** The tokens' texts add up to `json`. */
export function* tokensOf(json: string): Generator<Token> {
  for (const [text, string, colon, word] of json.matchAll(TOKEN)) {
    if (string) yield { text, kind: colon ? "name" : "string" };
    else if (word) yield { text, kind: /^-?\d/.test(word) ? "number" : "word" };
    else yield { text, kind: undefined };
  }
}

/** Judges by the start, so that a log line such as "[INFO] started" is not taken for an array. */
export function looksLikeJson(text: string): boolean {
  return /^\s*(\{\s*["}]|\[\s*(["[\]{]|(-?[\d.]+|true|false|null)\s*[,\]]))/.test(text);
}
