// Local storage, with a fallback to memory where the browser forbids it.

const fallback = new Map<string, string | null>();

export function load(key: string): string | null {
  if (fallback.has(key)) return fallback.get(key) ?? null;
  try {
    return localStorage.getItem(key);
  } catch {
    return null;
  }
}

export function store(key: string, value: string | null): void {
  try {
    if (value === null) localStorage.removeItem(key);
    else localStorage.setItem(key, value);
  } catch {
    fallback.set(key, value);
  }
}
