import type { VNode } from "preact";
import { call } from "../../api/client";
import { useGroupRights } from "../../api/use_rights";
import { queryText } from "../../lib/address";
import { Dialog } from "../../parts/dialog";

interface DeleteProps {
  group: { id: string; type: string };
  onDone: () => void;
  onClose: () => void;
}

export function DeleteGroup({ group, onDone, onClose }: DeleteProps): VNode {
  const refusal = useGroupRights(group.id).refusal("DELETE");
  const remove = async (): Promise<void> => {
    await call("DELETE", `/group${queryText({ id: group.id })}`);
    onDone();
  };
  return (
    <Dialog
      title="Delete the group"
      verb="Delete"
      confirm={group.id}
      refusal={refusal}
      submit={remove}
      onClose={onClose}
    >
      <p>The group must have no members. Its offsets are deleted, so its next consumer may skip or repeat records.</p>
      {group.type === "streams" && <p>Its internal topics remain.</p>}
    </Dialog>
  );
}
