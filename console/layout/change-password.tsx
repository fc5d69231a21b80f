/** The dialogs in which users change their own password. */

import { useId, useRef, useState } from "preact/hooks";
import { DepositoProblem } from "../../client/index.ts";
import { Confirm, Dialog } from "../components/dialog.tsx";
import { fieldValue } from "../components/form-fields.ts";
import { changePassword } from "../state/session.ts";
import { text } from "../text/text.ts";

interface ChangePasswordProps {
  readonly user: string;
  readonly onClose: () => void;
}

export function ChangePassword({ user, onClose }: ChangePasswordProps) {
  const { session: strings, close } = text.value;
  const [step, setStep] = useState<"asking" | "changed">("asking");
  const isChanged = useRef(false);
  if (step === "asking")
    return (
      <PasswordForm
        user={user}
        onChanged={() => {
          isChanged.current = true;
        }}
        onClose={() => (isChanged.current ? setStep("changed") : onClose())}
      />
    );
  return (
    <Dialog title={strings.passwordChanged} onClose={onClose}>
      <p>{strings.passwordChangedDetail}</p>
      <div class="dialog-actions">
        <button type="button" class="button primary" onClick={onClose}>
          {close}
        </button>
      </div>
    </Dialog>
  );
}

function PasswordForm({ user, onClose, onChanged }: ChangePasswordProps & { readonly onChanged: () => void }) {
  const { session: strings, access } = text.value;
  const [password, setPassword] = useState("");
  const [repeated, setRepeated] = useState("");
  const helpId = useId();
  // An unfinished repetition is no mistake yet.
  const isDifferent = !password.startsWith(repeated);
  return (
    <Confirm
      title={strings.changePassword}
      detail={strings.changePasswordDetail}
      action={strings.changePassword}
      isReady={password === repeated}
      onClose={onClose}
      messageOf={(error) =>
        error instanceof DepositoProblem && error.slug === "forbidden" ? strings.wrongCurrentPassword : undefined
      }
      onConfirm={async (form) => {
        await changePassword({ current: fieldValue(form, "current"), password });
        onChanged();
      }}
    >
      {/* Tells a password manager which entry to update. */}
      <input type="text" autocomplete="username" value={user} readOnly hidden />
      <label>
        <span>{strings.currentPassword}</span>
        <input name="current" type="password" required autocomplete="current-password" />
      </label>
      <label>
        <span>{access.users.newPassword}</span>
        <input
          type="password"
          required
          autocomplete="new-password"
          aria-describedby={helpId}
          onInput={({ currentTarget }) => setPassword(currentTarget.value)}
        />
      </label>
      <p id={helpId} class="dim field-help">
        {access.users.passwordHelp}
      </p>
      <label>
        <span>{strings.repeatPassword}</span>
        <input
          type="password"
          required
          autocomplete="new-password"
          aria-invalid={isDifferent}
          onInput={({ currentTarget }) => setRepeated(currentTarget.value)}
        />
      </label>
      {isDifferent && <em role="status">{strings.passwordsDiffer}</em>}
    </Confirm>
  );
}
