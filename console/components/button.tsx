/** The console's ordinary button. Unlike a bare `<button>`, it submits a form only if its `type` says so. */

import type { ComponentProps } from "preact";

type ButtonProps = Omit<ComponentProps<"button">, "class"> & {
  /** Further classes, such as `primary`, `quiet` or `grave`. */
  readonly class?: string | undefined;
};

export function Button({ class: classes, ...attributes }: ButtonProps) {
  return <button type="button" class={classes === undefined ? "button" : `button ${classes}`} {...attributes} />;
}
