/**
 * Menus of actions, after the menu pattern of WAI-ARIA: `MenuButton` opens one below a button, and `Menu` is one at a
 * point, such as a context menu.
 */

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { fitMenu, type MenuAnchor, MenuKeys } from "../state/menu.ts";
import { Icon, type IconName } from "./icon.tsx";

export interface MenuItem {
  readonly label: string;
  readonly icon?: IconName | undefined;
  /** The keyboard shortcut to display. The menu does not bind it. */
  readonly key?: string | undefined;
  readonly isDestructive?: boolean | undefined;
  readonly isDisabled?: boolean | undefined;
  /** Makes the item one choice of several in its group. */
  readonly isChecked?: boolean | undefined;
  /** Called after the focus has returned, so a dialog that it opens returns the focus to the same element. */
  readonly run: () => void;
}

/** A line separates the groups. Empty groups are left out. */
export type MenuGroups = readonly (readonly MenuItem[] | HeadedGroup)[];

interface HeadedGroup {
  readonly heading: string;
  readonly items: readonly MenuItem[];
}

interface MenuProps {
  readonly label: string;
  readonly groups: MenuGroups;
  /** A point in the viewport, or the element to open below. */
  readonly at: { readonly x: number; readonly y: number } | HTMLElement;
  readonly onClose: () => void;
}

/** An open menu. It takes the focus, and returns it when it closes. */
export function Menu({ label, groups, at, onClose }: MenuProps) {
  const element = useRef<HTMLDivElement>(null);
  const opener = useRef<Element | null>(null);
  const [keys] = useState(() => new MenuKeys());
  const shown = groups
    .map((group) => ("items" in group ? group : { heading: undefined, items: group }))
    .filter(({ items }) => items.length > 0);
  const buttons = () => [...(element.current?.querySelectorAll("button") ?? [])];
  const close = () => {
    if (opener.current instanceof HTMLElement) opener.current.focus({ preventScroll: true });
    onClose();
  };

  useLayoutEffect(() => {
    const menu = element.current;
    if (menu === null) return;
    // Safari does not focus a button that is clicked.
    opener.current ??= at instanceof HTMLElement ? at : document.activeElement;
    menu.showPopover();
    const { clientWidth: width, clientHeight: height } = document.documentElement;
    const { left, top } = fitMenu(anchorOf(at), menu.getBoundingClientRect(), { width, height });
    menu.style.left = `${left}px`;
    menu.style.top = `${top}px`;
    buttons()[0]?.focus({ preventScroll: true });
  }, [at instanceof HTMLElement ? at : `${at.x} ${at.y}`]);

  // The popover is manual: the browser would dismiss an automatic one when the right button that opened it is released.
  useLayoutEffect(() => {
    const listening = new AbortController();
    const options = { capture: true, passive: true, signal: listening.signal };
    const closeIfOutside = ({ target }: Event) => {
      if (
        ![element.current, at].some((part) => part instanceof Node && target instanceof Node && part.contains(target))
      )
        close();
    };
    for (const type of ["pointerdown", "wheel", "hashchange"]) addEventListener(type, closeIfOutside, options);
    return () => listening.abort();
  });

  const onKeyDown = (event: KeyboardEvent) => {
    event.stopPropagation(); // shortcuts of the page do not apply in a menu
    if (event.ctrlKey || event.metaKey || event.altKey || event.key === "Enter" || event.key === " ") return;
    // Tab keeps its default action, which continues from the opener.
    if (event.key !== "Tab") event.preventDefault();
    if (event.key === "Tab" || event.key === "Escape") return close();
    const all = buttons();
    const current = all.findIndex((button) => button === document.activeElement);
    const labels = shown.flatMap(({ items }) => items.map((item) => item.label));
    all[keys.press(event.key, event.timeStamp, labels, current)]?.focus();
  };

  return (
    <div
      ref={element}
      class="action-menu"
      popover="manual"
      role="menu"
      tabIndex={-1}
      aria-label={label}
      onKeyDown={onKeyDown}
      onClick={(event) => event.stopPropagation()}
      onContextMenu={(event) => {
        event.preventDefault();
        event.stopPropagation();
      }}
    >
      {shown.map(({ heading, items }, index) => (
        <fieldset key={index}>
          {heading !== undefined && <legend>{heading}</legend>}
          {items.map((item, position) => (
            <Item key={position} item={item} onClose={close} />
          ))}
        </fieldset>
      ))}
    </div>
  );
}

function anchorOf(at: MenuProps["at"]): MenuAnchor {
  if (!(at instanceof HTMLElement)) return { left: at.x, right: at.x, top: at.y, bottom: at.y };
  const { left, right, top, bottom } = at.getBoundingClientRect();
  return { left, right, top: top - 4, bottom: bottom + 4 };
}

function Item({ item, onClose }: { readonly item: MenuItem; readonly onClose: () => void }) {
  const icon = item.isChecked ? "check" : item.icon;
  const role =
    item.isChecked === undefined
      ? ({ role: "menuitem" } as const)
      : ({ role: "menuitemradio", "aria-checked": item.isChecked } as const);
  return (
    <button
      type="button"
      {...role}
      tabIndex={-1}
      class={item.isDestructive ? "grave" : undefined}
      aria-disabled={item.isDisabled}
      onPointerMove={({ currentTarget }) => currentTarget.focus({ preventScroll: true })}
      onClick={() => {
        if (item.isDisabled) return;
        onClose();
        item.run();
      }}
    >
      {icon === undefined ? <span class="icon" /> : <Icon name={icon} />}
      {item.label}
      {item.key !== undefined && (
        <span class="menu-key" aria-hidden="true">
          {item.key}
        </span>
      )}
    </button>
  );
}

interface MenuButtonProps {
  readonly label: string;
  readonly groups: MenuGroups;
  readonly icon?: IconName;
  /** Shows only the icon. The label remains as the button's name and tooltip. */
  readonly isIconOnly?: boolean;
  /** Further classes of the button, such as `primary` or `quiet`. */
  readonly class?: string;
}

export function MenuButton({ label, groups, icon, isIconOnly = false, class: classes = "" }: MenuButtonProps) {
  const [button, setButton] = useState<HTMLElement>();
  return (
    <>
      <button
        type="button"
        class={`button ${isIconOnly ? "square" : ""} ${classes}`}
        title={icon === undefined ? undefined : label}
        aria-label={label}
        aria-haspopup="menu"
        aria-expanded={button !== undefined}
        onClick={(event) => {
          event.stopPropagation(); // the button may be in a row that opens on a click
          setButton(button === undefined ? event.currentTarget : undefined);
        }}
        onKeyDown={(event) => {
          if (event.key !== "ArrowDown") return;
          event.preventDefault();
          event.stopPropagation();
          setButton(event.currentTarget);
        }}
      >
        {icon !== undefined && <Icon name={icon} />}
        {!isIconOnly && (
          <span class="caption">
            {label}
            <Icon name="down" />
          </span>
        )}
      </button>
      {button !== undefined && <Menu label={label} groups={groups} at={button} onClose={() => setButton(undefined)} />}
    </>
  );
}
