import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { links } from "../../lib/address";
import { Name } from "../../parts/layout";

export const FORMAT_NAMES: Record<Api["SchemaType"], string> = {
  AVRO: "Avro",
  PROTOBUF: "Protobuf",
  JSON: "JSON Schema",
};

/** Without a version, it leads to the latest. */
export function SubjectLink({ subject, version }: { subject: string; version?: number }): VNode {
  return (
    <a href={links.subject(subject, { version })}>
      <Name text={subject} />
    </a>
  );
}
