import { useState } from "preact/hooks";
import { text } from "../text/text.ts";

interface CopyButtonProps {
  readonly value: string;
  readonly label: string;
  /** What most people want here. */
  readonly isPrimary?: boolean;
}

/** Puts `value` on the clipboard. */
export function CopyButton({ value, label, isPrimary = false }: CopyButtonProps) {
  const [isCopied, setCopied] = useState(false);
  const copy = async (button: HTMLElement) => {
    await copyText(value, button);
    setCopied(true);
    setTimeout(() => setCopied(false), 1500);
  };
  const caption = isCopied ? text.value.copied : text.value.copy;
  return (
    <button
      type="button"
      class={isPrimary ? "button primary" : "button quiet"}
      aria-label={`${caption}: ${label}`}
      onClick={({ currentTarget }) => void copy(currentTarget)}
    >
      {caption}
    </button>
  );
}

/**
 * Over plain HTTP and a host name browsers have no `navigator.clipboard`, only the older way: it copies what is selected,
 * which must lie beside `button`, because nothing outside of an open dialog can be.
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
