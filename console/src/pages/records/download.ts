// Saves records as a file of JSON Lines.
import type { Api } from "../../api/types";
import { counted } from "../../lib/format";
import { jsonLine } from "./json_lines";
import { type Query, readRecords } from "./query";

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

/** Throws after saving if the file lacks a part of a record. */
export async function download(origin: Origin, shown: Api["Record"][]): Promise<void> {
  const records: Api["Record"][] = [];
  for (const record of shown) records.push(await completed(origin, record));
  save(
    `${origin.topic}.jsonl`,
    records.map((record) => jsonLine(origin.topic, record)),
  );
  const cut = records.filter(
    ({ key, value, headers, headers_truncated }) =>
      headers_truncated ?? [key, value, ...headers.map((header) => header.value)].some(isCut),
  );
  if (cut.length)
    throw new Error(
      `${counted(cut.length, "record")} could not be saved in full. The command moldau consume reads records of any size.`,
    );
}
