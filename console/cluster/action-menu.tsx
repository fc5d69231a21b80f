/** The operator's menu for one item of the Cluster page. Each action opens a dialog, which may change the status. */

import type { ComponentType } from "preact";
import { useState } from "preact/hooks";
import { MenuButton } from "../components/menu.tsx";
import { refreshCluster } from "../state/cluster.ts";
import { text } from "../text/text.ts";

type WithClose<Item> = Item & { readonly onClose: () => void };

interface Props<Action extends string, Item> {
  readonly name: string;
  readonly groups: readonly (readonly Action[])[];
  readonly labels: Readonly<Record<NoInfer<Action>, string>>;
  readonly dialogs: Readonly<Record<NoInfer<Action>, ComponentType<WithClose<NoInfer<Item>>>>>;
  /** What each dialog gets. */
  readonly props: Item;
}

export function ActionMenu<Action extends string, Item>({ name, groups, labels, dialogs, props }: Props<Action, Item>) {
  const [selected, setSelected] = useState<Action>();
  const item = (action: Action) => ({
    label: labels[action],
    isDestructive: action === "remove",
    run: () => setSelected(action),
  });
  const close = () => {
    setSelected(undefined);
    void refreshCluster();
  };
  const Selected: ComponentType<WithClose<Item>> | undefined = selected && dialogs[selected];
  const label = text.value.nodes.actionsLabel(name);
  return (
    <>
      <MenuButton class="quiet" icon="more" isIconOnly label={label} groups={groups.map((group) => group.map(item))} />
      {Selected && <Selected {...props} onClose={close} />}
    </>
  );
}
