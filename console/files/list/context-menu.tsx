/**
 * The context menu of the list and the grid. A right click, a long press, the menu key or Shift+F10 opens it: for the
 * entry there, for the selection that includes it, or for the folder if there is no entry.
 */

import { computed, signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { Menu, type MenuGroups } from "../../components/menu.tsx";
import type { Entry } from "../../state/files/entries.ts";
import { rows } from "../../state/files/listing.ts";
import { entriesWith } from "../../state/files/selection.ts";
import { listLink, navigate } from "../../state/route.ts";
import { text } from "../../text/text.ts";
import { commandsFor } from "../actions/commands.ts";

interface Point {
  readonly x: number;
  readonly y: number;
}

interface OpenMenu {
  readonly at: Point;
  /** The name of the entry that was clicked. */
  readonly target: string | undefined;
  readonly entries: readonly Entry[];
}

const longPressMs = 500;
/** A finger that moves further than this is scrolling. */
const slopPx = 10;

const openMenu = signal<OpenMenu | undefined>(undefined);
/** The name of the entry whose menu is open. */
export const menuTarget = computed(() => openMenu.value?.target);

function open(element: EventTarget | null, at: Point): void {
  const item = element instanceof Element ? element.closest<HTMLElement>(".entry") : null;
  const entry = item === null ? undefined : rows.value[Number(item.dataset["index"])];
  // The menu and its dialogs return the focus to where they found it.
  item?.querySelector<HTMLElement>("a.name")?.focus({ preventScroll: true });
  openMenu.value = { at, target: entry?.name, entries: entry === undefined ? [] : entriesWith(entry) };
}

function close(): void {
  openMenu.value = undefined;
}

/** Gives the context menu to the entries inside it, and to the space around them. */
export function WithContextMenu({ children }: { readonly children: ComponentChildren }) {
  const longPress = useLongPress();
  useLayoutEffect(() => close, []);
  const onContextMenu = (event: MouseEvent) => {
    event.preventDefault();
    open(event.target, { x: event.clientX, y: event.clientY });
  };
  // Browsers on macOS do not turn these keys into a `contextmenu` event.
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== "ContextMenu" && !(event.key === "F10" && event.shiftKey)) return;
    event.preventDefault();
    const { left, bottom } = (event.target as Element).getBoundingClientRect();
    open(event.target, { x: left, y: bottom + 4 });
  };
  const menu = openMenu.value;
  const groups = menu === undefined ? [] : groupsFor(menu.entries);
  return (
    <>
      <div class="entries" onContextMenu={onContextMenu} onKeyDown={onKeyDown} {...longPress}>
        {children}
      </div>
      {menu !== undefined && groups.flat().length > 0 && (
        <Menu label={text.value.grid.actions} groups={groups} at={menu.at} onClose={close} />
      )}
    </>
  );
}

function groupsFor(entries: readonly Entry[]): MenuGroups {
  const opening = (entries.length === 1 ? entries : []).map(({ name, type }) => ({
    label: text.value.grid.open,
    icon: type,
    run: () => navigate(listLink(name)),
  }));
  const items = commandsFor(entries).map(({ label, icon, isDestructive, run }) => ({
    label: label(text.value),
    icon,
    isDestructive,
    run: () => run(entries),
  }));
  return [opening, items.filter((item) => !item.isDestructive), items.filter((item) => item.isDestructive)];
}

/** Browsers on iOS send no `contextmenu` event for a long press. */
function useLongPress() {
  const press = useRef<{ readonly at: Point; readonly timer: ReturnType<typeof setTimeout> }>(undefined);
  const cancel = () => clearTimeout(press.current?.timer);
  useEffect(() => cancel, []);
  return {
    onPointerDown: ({ pointerType, isPrimary, target, clientX: x, clientY: y }: PointerEvent) => {
      cancel();
      if (pointerType !== "touch" || !isPrimary) return;
      press.current = { at: { x, y }, timer: setTimeout(() => open(target, { x, y }), longPressMs) };
    },
    onPointerMove: ({ clientX, clientY }: PointerEvent) => {
      const at = press.current?.at;
      if (at !== undefined && Math.hypot(clientX - at.x, clientY - at.y) > slopPx) cancel();
    },
    onPointerUp: cancel,
    onPointerCancel: cancel,
    // Lifting the finger would otherwise click the entry, or the menu item that appeared under it.
    onTouchEnd: (event: TouchEvent) => openMenu.value !== undefined && event.cancelable && event.preventDefault(),
  };
}
