// The lines in which two versions of a schema differ.
import { structuredPatch } from "diff";
import { visible } from "../../lib/format";

const CONTEXT_LINES = 3;
const TIMEOUT_MS = 500; // the page does not respond meanwhile

/** A line has a number in each text that contains it. A gap stands for equal lines between two changes. */
export interface Line {
  kind: "equal" | "removed" | "added" | "gap";
  text: string;
  before?: number;
  after?: number;
}

export function shownText(schema: string): string {
  return visible(schema.replaceAll("\r\n", "\n"));
}

/** The last line counts as equal with and without a line feed. */
function terminated(text: string): string {
  return text === "" || text.endsWith("\n") ? text : `${text}\n`;
}

/** The changed lines with their neighbours. Undefined if the comparison takes too long. */
export function differences(oldText: string, newText: string): Line[] | undefined {
  const options = { context: CONTEXT_LINES, timeout: TIMEOUT_MS };
  const patch = structuredPatch("", "", terminated(oldText), terminated(newText), "", "", options);
  if (!patch) return undefined;
  const lines: Line[] = [];
  for (const hunk of patch.hunks) {
    if (lines.length) lines.push({ kind: "gap", text: "" });
    let { oldStart: before, newStart: after } = hunk;
    for (const line of hunk.lines) {
      const text = line.slice(1);
      if (line.startsWith("-")) lines.push({ kind: "removed", text, before: before++ });
      else if (line.startsWith("+")) lines.push({ kind: "added", text, after: after++ });
      else lines.push({ kind: "equal", text, before: before++, after: after++ });
    }
  }
  return lines;
}
