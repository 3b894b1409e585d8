// Numbers, times and users' text, as the pages show them.

export const UNKNOWN = "–";

const integers = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const threeDigits = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 3 });
const compacts = new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 3 });

export function integer(value: number | null | undefined): string {
  return value === null || value === undefined ? UNKNOWN : integers.format(value);
}

export function compact(value: number): string {
  return compacts.format(value);
}

export function counted(count: number, noun: string): string {
  return `${integer(count)} ${noun}${count === 1 ? "" : "s"}`;
}

/** As the commands write it: 512 B, 7.9 MiB. */
export function bytes(value: number | null): string {
  if (value === null) return UNKNOWN;
  if (value < 1024) return `${value < 100 ? threeDigits.format(value) : Math.round(value)} B`;
  const prefixes = "KMGTPE";
  let power = 1;
  while (value >= 1024 ** (power + 1) && power < prefixes.length) ++power;
  const tenths = (10 * value) / 1024 ** power;
  const rounded = tenths % 2 === 0.5 ? Math.floor(tenths) : Math.round(tenths); // a tie goes to the even digit
  return `${(rounded / 10).toFixed(1)} ${prefixes.charAt(power - 1)}iB`;
}

/** Reads 1000, 1 MB or 1.5 KiB, as the commands do. NaN if the text has another form. */
export function parseBytes(text: string): number {
  const [, number = "NaN", prefix = "", binary] =
    /^\s*([\d.e+]+)\s*(?:(?:([kmgt])(i)?)?b(?:\/s)?)?\s*$/i.exec(text) ?? [];
  return Math.round(Number(number) * (binary ? 1024 : 1000) ** (prefix ? "kmgt".indexOf(prefix.toLowerCase()) + 1 : 0));
}

export function duration(ms: number | null): string {
  if (ms === null) return UNKNOWN;
  if (ms < 999.5) return `${threeDigits.format(ms)} ms`;
  if (ms < 60_000) return `${threeDigits.format(Math.round(ms / 100) / 10)} s`;
  const minutes = Math.floor(ms / 60_000);
  if (minutes < 60) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  if (hours < 48) return minutes % 60 ? `${hours} h ${minutes % 60} min` : `${hours} h`;
  return counted(Math.floor(hours / 24), "day") + (hours % 24 ? ` ${hours % 24} h` : "");
}

/** In the browser's time zone: 2026-03-01 14:05:09.123. A value that is no date is shown as a number. */
export function time(ms: number): string {
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  if (ms < 0 || Number.isNaN(local.getTime())) return String(ms);
  return local.toISOString().replace("T", " ").replace("Z", "");
}

export function hostAndPort({ host, port }: { host: string; port: number }): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Broker ids. A negative id is a placeholder. */
export function brokerList(ids: number[]): string {
  return ids.length ? ids.map((id) => (id < 0 ? "placeholder" : id)).join(", ") : "none";
}

/** [0, 1, 2, 5] is "0–2, 5". */
export function ranges(numbers: number[]): string {
  const runs: [number, number][] = [];
  for (const number of [...numbers].sort((a, b) => a - b)) {
    const last = runs.at(-1);
    if (last?.[1] === number - 1) last[1] = number;
    else runs.push([number, number]);
  }
  return runs.map(([from, to]) => (from === to ? from : `${from}–${to}`)).join(", ");
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Shows control characters, and those that reorder text, as escapes. Tabs and line feeds stay. */
export function visible(text: string): string {
  return text.replace(
    /(?![\t\n])[\p{Cc}\p{Bidi_Control}]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
