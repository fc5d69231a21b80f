/**
 * The console's modal dialogs: a plain `Dialog`, and `Confirm`, which asks for confirmation and then runs an action.
 */

import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect } from "preact/hooks";
import { text } from "../text/text.ts";
import { useAction } from "./async-hooks.ts";
import { Button } from "./button.tsx";
import { ErrorMessage } from "./error-message.tsx";
import { useModal } from "./use-modal.ts";

interface DialogProps {
  readonly title: string;
  /** True while the confirmed action is in flight. The dialog cannot be closed during that time. */
  readonly isBusy?: boolean;
  /** Undefined if only one of the dialog's own buttons may close it. */
  readonly onClose: (() => void) | undefined;
  readonly children: ComponentChildren;
}

/** A modal dialog. The browser traps the focus inside it, and restores the focus when it closes. */
export function Dialog({ title, isBusy = false, onClose, children }: DialogProps) {
  const element = useModal(onClose, isBusy);
  const titleId = useId();
  // The submit button loses the focus while it is disabled, so focus it again afterwards.
  useLayoutEffect(() => {
    if (!isBusy && document.activeElement === document.body)
      element.current?.querySelector<HTMLElement>("[type=submit]")?.focus();
  }, [isBusy]);
  return (
    <dialog ref={element} class="dialog" aria-labelledby={titleId}>
      <h2 id={titleId}>{title}</h2>
      {children}
    </dialog>
  );
}

interface FormActionsProps {
  /** The label of the submit button. */
  readonly action: string;
  readonly isDestructive?: boolean;
  readonly isBusy?: boolean;
  /** False disables the submit button, because the fields are incomplete or invalid. */
  readonly isReady?: boolean;
  readonly onClose: () => void;
}

/** The last row of a dialog's form: *Cancel* and the submit button. */
export function FormActions({ action, isDestructive, isBusy = false, isReady = true, onClose }: FormActionsProps) {
  return (
    <div class="dialog-actions">
      <Button disabled={isBusy} onClick={onClose}>
        {text.value.cancel}
      </Button>
      <Button type="submit" class={isDestructive ? "grave" : "primary"} disabled={isBusy || !isReady}>
        {action}
      </Button>
    </div>
  );
}

/** The last row of a dialog that only shows something. */
export function CloseAction({ onClose }: { readonly onClose: () => void }) {
  return (
    <div class="dialog-actions">
      <Button onClick={onClose}>{text.value.close}</Button>
    </div>
  );
}

interface ConfirmProps extends Omit<FormActionsProps, "isBusy"> {
  readonly title: string;
  readonly detail: string;
  /** Optional form fields. */
  readonly children?: ComponentChildren;
  /** Returns a message that says it better than the error's own. */
  readonly messageOf?: (error: unknown) => string | undefined;
  /** If this rejects, the dialog stays open and shows the error. */
  readonly onConfirm: (form: HTMLFormElement) => Promise<unknown>;
}

/** Asks for confirmation before it runs an action. */
export function Confirm({ title, detail, children, onClose, messageOf, onConfirm, ...button }: ConfirmProps) {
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
        <ErrorMessage error={error} message={messageOf?.(error)} />
        <FormActions {...button} isBusy={isBusy} onClose={onClose} />
      </form>
    </Dialog>
  );
}
