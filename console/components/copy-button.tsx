/** A button that copies a value, such as a secret or a link, to the clipboard. It also works over plain HTTP. */

import { useState } from "preact/hooks";
import { text } from "../text/text.ts";
import { Button } from "./button.tsx";

interface CopyButtonProps {
  readonly value: string;
  readonly label: string;
  /** Styles the button as the main action. */
  readonly isPrimary?: boolean;
}

export function CopyButton({ value, label, isPrimary = false }: CopyButtonProps) {
  const [isCopied, setCopied] = useState(false);
  const copy = async (button: HTMLElement) => {
    await copyText(value, button);
    setCopied(true);
    setTimeout(() => setCopied(false), 1500);
  };
  const caption = isCopied ? text.value.copied : text.value.copy;
  return (
    <Button
      class={isPrimary ? "primary" : "quiet"}
      aria-label={`${caption}: ${label}`}
      onClick={({ currentTarget }) => void copy(currentTarget)}
    >
      {caption}
    </Button>
  );
}

/**
 * Outside a secure context (plain HTTP with a host name), `navigator.clipboard` does not exist. The fallback copies the
 * selection of a temporary field. That field goes next to `button`, because nothing outside an open dialog can be
 * selected.
 */
async function copyText(value: string, button: HTMLElement): Promise<void> {
  if (navigator.clipboard !== undefined) return await navigator.clipboard.writeText(value);
  const field = document.createElement("textarea");
  field.value = value;
  button.after(field);
  field.select();
  document.execCommand("copy");
  field.remove();
  button.focus();
}
