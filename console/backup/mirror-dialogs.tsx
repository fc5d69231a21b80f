/** The operator's dialogs for mirrors: add one, remove one, and the command that promotes one. */

import { useState } from "preact/hooks";
import { shellQuote } from "../../client/display/shell-quote.ts";
import type { AddedMirror } from "../../client/index.ts";
import { ShellCommands } from "../access/shell-commands.tsx";
import { useAction } from "../components/async-hooks.ts";
import { CloseAction, Confirm, Dialog, FormActions } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Field, fieldValue } from "../components/form-fields.tsx";
import { InlineCommand } from "../components/inline-command.tsx";
import { text } from "../text/text.ts";
import type { DialogProps } from "./backup-actions.tsx";
import { freeName, RestoreText, StoreFields, storeOf } from "./store-fields.tsx";

export function AddMirrorDialog({ api, onClose }: Omit<DialogProps, "name">) {
  const { mirrors: strings, setUpBackup } = text.value;
  const [suggestedName] = useState(() => freeName("offsite"));
  const [added, setAdded] = useState<AddedMirror>();
  const { isBusy, error, submit } = useAction();
  const add = async (form: HTMLFormElement) => {
    setAdded(await api.mirrors.add({ name: fieldValue(form, "mirror"), ...storeOf(form) }));
  };
  if (added !== undefined)
    return (
      <Dialog key="added" title={strings.added} onClose={onClose}>
        <div class="fields">
          <p>{strings.addedDetail}</p>
          <RestoreText store={added} />
          <CloseAction onClose={onClose} />
        </div>
      </Dialog>
    );
  return (
    <Dialog title={strings.add} isBusy={isBusy} onClose={onClose}>
      <form class="fields" onSubmit={submit(add)}>
        <p>{strings.addDetail}</p>
        <Field label={strings.name} name="mirror" required defaultValue={suggestedName} spellcheck={false} />
        <StoreFields />
        <p class="dim">
          {strings.toDisk} <InlineCommand command="deposito remote add NAME ADDRESS --mirror" />
        </p>
        <ErrorMessage error={error} />
        <FormActions action={setUpBackup.start} isBusy={isBusy} onClose={onClose} />
      </form>
    </Dialog>
  );
}

export function PromoteMirrorDialog({ name, onClose }: DialogProps) {
  const strings = text.value.mirrors;
  return (
    <Dialog title={strings.promote(name)} onClose={onClose}>
      <div class="fields">
        <p>{strings.promoteDetail}</p>
        <ShellCommands commands={`deposito remote promote ${shellQuote(name)}`} label={strings.command} />
        <CloseAction onClose={onClose} />
      </div>
    </Dialog>
  );
}

export function RemoveMirrorDialog({ api, name, onClose }: DialogProps) {
  const strings = text.value.mirrors;
  return (
    <Confirm
      title={strings.remove(name)}
      detail={strings.removeDetail}
      action={strings.actions.remove}
      isDestructive
      onClose={onClose}
      onConfirm={() => api.mirrors.remove(name)}
    />
  );
}
