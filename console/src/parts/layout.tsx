// The building blocks of a page.
import type { ComponentChildren, VNode } from "preact";
import { useEffect } from "preact/hooks";
import { links } from "../lib/address";
import { visible } from "../lib/format";

const MAX_UNBROKEN = 18; // characters
const MAX_WORDS = 32;

/** Text that a user chose. A short one stays on one line. A longer one breaks between its words if it can. */
export function Name({ text }: { text: string }): VNode {
  if (!text) return <span class="muted">(empty)</span>;
  const shown = visible(text);
  if (shown.length <= MAX_UNBROKEN) return <bdi class="name unbroken">{shown}</bdi>;
  const words = shown.split(/(?<=[._/])(?=[a-z])/i, MAX_WORDS);
  return (
    <bdi class="name">
      {words.flatMap((word, i) => (i ? [<wbr key={i} />, word] : word))}
      {shown.slice(words.join("").length)}
    </bdi>
  );
}

export function TopicLink({ topic }: { topic: string }): VNode {
  return (
    <a href={links.topic(topic)}>
      <Name text={topic} />
    </a>
  );
}

/** Leads to the partition's history. */
export function PartitionLink({ topic, partition }: { topic: string; partition: number }): VNode {
  return (
    <a href={links.history(topic, partition)}>
      <Name text={`${topic}-${partition}`} />
    </a>
  );
}

interface PageHeaderProps {
  title: string;
  parent?: { label: string; href: string };
  /** Actions. */
  children?: ComponentChildren;
}

export function PageHeader({ title, parent, children }: PageHeaderProps): VNode {
  useEffect(() => {
    document.title = `${visible(title)} · Moldau`;
  }, [title]);
  return (
    <header class="page-header">
      {parent && (
        <a class="parent" href={parent.href}>
          {parent.label}
        </a>
      )}
      <h1>
        <Name text={title} />
      </h1>
      <div class="actions">{children}</div>
    </header>
  );
}

export function Tabs({ tabs }: { tabs: { label: string; href: string; current: boolean }[] }): VNode {
  return (
    <nav class="tabs" aria-label="Sections">
      {tabs.map(({ label, href, current }) => (
        <a key={label} href={href} aria-current={current ? "page" : undefined}>
          {label}
        </a>
      ))}
    </nav>
  );
}

export function Card(props: { title: string; aside?: ComponentChildren; children: ComponentChildren }): VNode {
  return (
    <section class="card" aria-label={props.title}>
      <header>
        <h2>{props.title}</h2>
        <div class="actions">{props.aside}</div>
      </header>
      {props.children}
    </section>
  );
}

export function Facts({ facts }: { facts: [string, ComponentChildren][] }): VNode {
  return (
    <dl class="facts">
      {facts.map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

export function Progress({ done, of, label }: { done: number; of: number; label: string }): VNode {
  return (
    <div class="progress">
      <progress value={done} max={Math.max(of, 1)} aria-label={label} />
      <span class="muted">{label}</span>
    </div>
  );
}
