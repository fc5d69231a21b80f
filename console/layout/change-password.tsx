/** The dialogs in which users change their own password. */

import { useId, useRef, useState } from "preact/hooks";
import { DepositoProblem } from "../../client/index.ts";
import { Button } from "../components/button.tsx";
import { Confirm, Dialog } from "../components/dialog.tsx";
import { Field, fieldValue } from "../components/form-fields.tsx";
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
        <Button class="primary" onClick={onClose}>
          {close}
        </Button>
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
      <Field label={strings.currentPassword} name="current" type="password" required autocomplete="current-password" />
      <Field
        label={access.users.newPassword}
        type="password"
        required
        autocomplete="new-password"
        aria-describedby={helpId}
        onInput={({ currentTarget }) => setPassword(currentTarget.value)}
      />
      <p id={helpId} class="dim field-help">
        {access.users.passwordHelp}
      </p>
      <Field
        label={strings.repeatPassword}
        type="password"
        required
        autocomplete="new-password"
        aria-invalid={isDifferent}
        onInput={({ currentTarget }) => setRepeated(currentTarget.value)}
      />
      {isDifferent && <em role="status">{strings.passwordsDiffer}</em>}
    </Confirm>
  );
}
