// A search whose text is part of the address.
import type { VNode } from "preact";
import type { Address } from "../lib/address";
import { changeQuery } from "../lib/use_address";
import { Search } from "./fields";

export function AddressSearch({ label, address }: { label: string; address: Address }): VNode {
  const change = (search: string): void => changeQuery({ search: search || undefined, from: undefined });
  return <Search label={label} value={address.query.get("search") ?? ""} onChange={change} />;
}

/** The rows that have the search in one of their texts. */
export function matching<Row>(rows: Row[], address: Address, texts: (row: Row) => (string | null)[]): Row[] {
  const search = address.query.get("search")?.trim().toLowerCase();
  return search ? rows.filter((row) => texts(row).some((text) => text?.toLowerCase().includes(search))) : rows;
}
