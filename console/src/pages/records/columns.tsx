// Fields as columns of the records' table. The address has their list.
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { Api } from "../../api/types";
import { visible } from "../../lib/format";
import { changeQuery } from "../../lib/use_address";
import { Json } from "../../parts/json";
import { fieldTexts, suggestedFields } from "./fields";

const MAX_CELL_LENGTH = 200;

function setColumns(columns: string[]): void {
  changeQuery({ columns: columns.join() || undefined });
}

export function AddColumn({ records, columns }: { records: Api["Record"][]; columns: string[] }): VNode | null {
  const fields = useMemo(() => suggestedFields(records), [records]).filter((field) => !columns.includes(field));
  if (!fields.length) return null;
  return (
    <select
      class="add-column"
      aria-label="Add a column"
      value=""
      onChange={(event) => setColumns([...columns, event.currentTarget.value])}
    >
      <option value="">Add a column</option>
      {fields.map((field) => (
        <option key={field} value={field}>
          {visible(field)}
        </option>
      ))}
    </select>
  );
}

export function FieldHeaders({ columns }: { columns: string[] }): VNode {
  return (
    <>
      {columns.map((field) => (
        <th key={field} scope="col">
          <bdi>{visible(field)}</bdi>{" "}
          <button
            aria-label={`Remove column ${field}`}
            onClick={() => setColumns(columns.filter((other) => other !== field))}
          >
            ×
          </button>
        </th>
      ))}
    </>
  );
}

export function FieldCells({ record, columns }: { record: Api["Record"]; columns: string[] }): VNode {
  const texts = fieldTexts(record, columns);
  return (
    <>
      {columns.map((field) => (
        <td key={field} class="record-field">
          <code>
            <Json text={visible(texts.get(field)?.slice(0, MAX_CELL_LENGTH) ?? "")} />
          </code>
        </td>
      ))}
    </>
  );
}
