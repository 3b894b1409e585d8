// Addresses of pages. They are in the URL's fragment, so the console also works behind a proxy that adds a path.

export type Query = Record<string, string | number | boolean | undefined>;

export interface Address {
  path: string[];
  query: URLSearchParams;
}

/** "?a=1", or nothing if no value is defined. */
export function queryText(query: Query): string {
  const parameters = new URLSearchParams();
  for (const [key, value] of Object.entries(query)) if (value !== undefined) parameters.set(key, String(value));
  const text = parameters.toString().replaceAll("+", "%20");
  return text && `?${text}`;
}

export function href(path: string[], query: Query = {}): string {
  return `#/${path.map(encodeURIComponent).join("/")}${queryText(query)}`;
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export function parseAddress(fragment: string): Address {
  const [path = "", ...query] = fragment.replace(/^#/, "").split("?");
  return { path: path.split("/").filter(Boolean).map(decode), query: new URLSearchParams(query.join("?")) };
}

/** Undefined unless the text is an integer that a number holds exactly. */
export function parseInteger(text: string | null): number | undefined {
  if (text === null || !/^-?\d+$/.test(text.trim())) return undefined;
  return Number.isSafeInteger(Number(text)) ? Number(text) : undefined;
}

export const links = {
  broker: (id: number | string, ...tab: string[]): string => href(["brokers", String(id), ...tab]),
  defaults: (query: Query = {}): string => href(["defaults"], query),
  topic: (topic: string): string => href(["topics", topic]),
  records: (topic: string, query: Query = {}): string => href(["topics", topic, "records"], query),
  subject: (subject: string, query: Query = {}): string => href(["schema"], { subject, ...query }),
  group: (id: string): string => href(["group"], { id }),
  history: (topic: string, partition: number): string => href(["controller", "history"], { topic, partition }),
  reassignments: (query: Query = {}): string => href(["controller", "reassignments"], query),
};
