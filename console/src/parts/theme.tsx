import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { load, store } from "../lib/storage";

const THEME_KEY = "moldau.theme";
const THEME_CHANGED = "moldau-theme-changed";

/** For what is drawn on a canvas. Returns a function that stops the calls. */
export function watchTheme(changed: () => void): () => void {
  const system = matchMedia("(prefers-color-scheme: dark)");
  system.addEventListener("change", changed);
  window.addEventListener(THEME_CHANGED, changed);
  return () => {
    system.removeEventListener("change", changed);
    window.removeEventListener(THEME_CHANGED, changed);
  };
}

export function storedTheme(): string {
  return load(THEME_KEY) ?? "system";
}

export function applyTheme(theme: string): void {
  document.documentElement.dataset.theme = theme;
  window.dispatchEvent(new Event(THEME_CHANGED));
}

export function ThemeSelect(): VNode {
  const [theme, setTheme] = useState(storedTheme);
  const choose = (chosen: string): void => {
    store(THEME_KEY, chosen);
    applyTheme(chosen);
    setTheme(chosen);
  };
  return (
    <select aria-label="Theme" value={theme} onChange={(event) => choose(event.currentTarget.value)}>
      <option value="system">System theme</option>
      <option value="light">Light</option>
      <option value="dark">Dark</option>
    </select>
  );
}
