import type { VNode } from "preact";
import { tokensOf } from "../lib/json_tokens";

/** Colours JSON text, and leaves its characters as they are. */
export function Json({ text }: { text: string }): VNode {
  return (
    <>
      {Array.from(tokensOf(text), (token) =>
        token.kind ? <span class={`json-${token.kind}`}>{token.text}</span> : token.text,
      )}
    </>
  );
}
