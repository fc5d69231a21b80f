import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef } from "preact/hooks";
import { text } from "../text/text.ts";
import { useAction } from "./async-hooks.ts";
import { ErrorMessage } from "./error-message.tsx";

interface DialogProps {
  readonly title: string;
  /** The confirmed action is under way, so the dialog cannot be closed. */
  readonly isBusy?: boolean;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

/** A modal dialog: the browser keeps the focus inside it, and gives it back. */
export function Dialog({ title, isBusy = false, onClose, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  // Its end must come before the element goes: one that is only taken away does not give the focus back.
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    return () => dialog?.close();
  }, []);
  // A button that is disabled meanwhile loses the focus.
  useLayoutEffect(() => {
    if (!isBusy && document.activeElement === document.body)
      element.current?.querySelector<HTMLElement>("[type=submit]")?.focus();
  }, [isBusy]);
  return (
    <dialog
      ref={element}
      class="dialog"
      aria-labelledby={titleId}
      onCancel={(event) => isBusy && event.preventDefault()}
      onClose={onClose}
    >
      <h2 id={titleId}>{title}</h2>
      {children}
    </dialog>
  );
}

interface ConfirmProps {
  readonly title: string;
  readonly detail: string;
  readonly action: string;
  readonly isDestructive?: boolean;
  /** False while it cannot be done as the fields are filled in. */
  readonly isReady?: boolean;
  /** Fields to fill in, if there are any. */
  readonly children?: ComponentChildren;
  readonly onClose: () => void;
  /** The dialog stays, and says why, when it fails. */
  readonly onConfirm: (form: HTMLFormElement) => Promise<unknown>;
}

/** Asks for a confirmation before an action. */
export function Confirm({
  title,
  detail,
  action,
  isDestructive = false,
  isReady = true,
  children,
  onClose,
  onConfirm,
}: ConfirmProps) {
  const { isBusy, error, submit } = useAction();
  const confirm = async (form: HTMLFormElement) => {
    await onConfirm(form);
    onClose();
  };
  return (
    <Dialog title={title} isBusy={isBusy} onClose={onClose}>
      <form class="fields" onSubmit={submit(confirm)}>
        <p>{detail}</p>
        {children}
        <ErrorMessage error={error} />
        <div class="dialog-actions">
          <button type="button" class="button" disabled={isBusy} onClick={onClose}>
            {text.value.cancel}
          </button>
          <button type="submit" class={isDestructive ? "button grave" : "button primary"} disabled={isBusy || !isReady}>
            {action}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
