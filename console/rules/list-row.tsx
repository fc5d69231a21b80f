/** A row of the settings panel that holds a list. Its form adds, changes or removes one item at a time. */

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { text } from "../text/text.ts";
import { type Disclosure, Row } from "./setting-row.tsx";

export interface ItemFormProps<Item> {
  /** Undefined for a new item. */
  readonly item: Item | undefined;
  readonly isRemoval: boolean;
  /** The edit of the whole list that puts `replacement` in the item's place, or else removes the item. */
  readonly listWith: (...replacement: Item[]) => { readonly items: Item[]; readonly revision: string };
  readonly onClose: () => void;
}

interface ListRowProps<Item> extends Disclosure {
  readonly strings: { readonly title: string; readonly count: (items: number) => string };
  readonly items: readonly Item[];
  readonly revision: string;
  readonly canChange: boolean;
  /** Why no item can be added. */
  readonly obstacle?: ComponentChildren;
  /** Whether another row shows the item. It stays in the list. */
  readonly isElsewhere?: (item: Item) => boolean;
  readonly describe: (item: Item) => string;
  readonly children: (form: ItemFormProps<Item>) => ComponentChildren;
}

export function ListRow<Item>(props: ListRowProps<Item>) {
  const { strings, items, revision, canChange, obstacle, isElsewhere, describe, isOpen, onToggle, children } = props;
  const { change, config } = text.value.rules;
  // The form keeps the list that the user saw. The node refuses its revision if the list has changed since.
  const [form, setForm] = useState<Omit<ItemFormProps<Item>, "onClose">>();
  const open = (index: number, isRemoval = false) => {
    const listWith = (...replacement: Item[]) => ({ items: items.toSpliced(index, 1, ...replacement), revision });
    setForm({ item: items[index], isRemoval, listWith });
    onToggle(true);
  };
  const shown = items.flatMap((item, index) => (isElsewhere?.(item) ? [] : { line: describe(item), index }));
  const entries = shown.map(({ line, index }) => (
    <li key={line}>
      <span>{line}</span>
      {canChange &&
        !isOpen &&
        [change, config.remove].map((label) => (
          <Button
            key={label}
            class="quiet"
            aria-label={`${label}: ${line}`}
            onClick={() => open(index, label !== change)}
          >
            {label}
          </Button>
        ))}
    </li>
  ));
  return (
    <Row
      title={strings.title}
      value={strings.count(shown.length)}
      notes={canChange ? [obstacle] : []}
      entries={entries}
      // Above an open form, "Add" would look like the button that saves it.
      action={isOpen ? text.value.close : canChange && obstacle === undefined ? config.add : undefined}
      isOpen={isOpen}
      onToggle={(opens) => (opens ? open(items.length) : onToggle(false))}
    >
      {(onClose) => form && children({ ...form, onClose })}
    </Row>
  );
}
