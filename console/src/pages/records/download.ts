// Saves records as a file of JSON Lines.
import type { Api } from "../../api/types";
import { counted } from "../../lib/format";
import { jsonLine } from "./json_lines";
import { MAX_KEPT } from "./kept";
import { type Query, readRecords } from "./query";

const MAX_FILE_CHARACTERS = 500_000_000;
const GAP = /could not be read|skipped|deleted before|returned no records/;

export interface Origin {
  topic: string;
  topicId: string;
  query: Query;
}

function isCut(data: Api["Data"]): boolean {
  return Boolean(data?.truncated ?? data?.decoded?.truncated);
}

/** A page has only the start of a large record. That start is all there is if the record was deleted since. */
async function completed({ topic, topicId, query }: Origin, record: Api["Record"]): Promise<Api["Record"]> {
  const { partition, offset, key, value } = record;
  if (![key, value].some(isCut)) return record;
  const page = await readRecords(topic, {
    ...query,
    start: "offset",
    partition,
    offset,
    filter: "",
    where: [],
    limit: 1,
    whole: true,
  });
  const [found] = page.records;
  return page.topic_id === topicId && found?.offset === offset ? found : record;
}

function save(name: string, lines: string[]): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob(lines, { type: "application/jsonl" }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

function isIncomplete({ key, value, headers, headers_truncated }: Api["Record"]): boolean {
  return headers_truncated ?? [key, value, ...headers.map((header) => header.value)].some(isCut);
}

/** Reads forwards, from the query's start to the end that the topic has when a page reaches it. Throws if a partition fails. */
export async function* allMatches(
  { topic, topicId, query }: Origin,
  signal: AbortSignal,
): AsyncGenerator<Api["Record"]> {
  let next: Api["RecordQuery"] = { ...query, start: query.start === "newest" ? "oldest" : query.start };
  for (;;) {
    const page = await readRecords(topic, { ...next, limit: MAX_KEPT, whole: true }, signal);
    if (page.topic_id !== topicId) throw new Error("Nothing was saved: the topic was deleted and created again.");
    const gap = page.warnings.find((warning) => GAP.test(warning));
    if (gap) throw new Error(`Nothing was saved. ${gap}`);
    yield* page.records;
    if (!page.remaining) return;
    next = { ...query, start: "positions", positions: page.positions, topic_id: topicId };
  }
}

/** Throws after saving if the file lacks a part of a record. */
export async function download(
  origin: Origin,
  records: AsyncIterable<Api["Record"]> | Api["Record"][],
  onProgress: (count: number) => void,
): Promise<void> {
  const lines: string[] = [];
  let size = 0;
  let cut = 0;
  for await (const shown of records) {
    const record = await completed(origin, shown);
    const line = jsonLine(origin.topic, record);
    size += line.length;
    if (size > MAX_FILE_CHARACTERS)
      throw new Error("Nothing was saved: the file would exceed 500 MB. Narrow the search, or use moldau consume.");
    if (lines.push(line) % MAX_KEPT === 0) onProgress(lines.length);
    if (isIncomplete(record)) ++cut;
  }
  save(`${origin.topic}.jsonl`, lines);
  if (cut)
    throw new Error(
      `${counted(cut, "record")} could not be saved in full. The command moldau consume reads records of any size.`,
    );
}
