/** The Access page's dialog that asks the server whether a user or a key may do something. */

import { useState } from "preact/hooks";
import { actions } from "../../client/base/rights.ts";
import { describeReason } from "../../client/display/access-answer.ts";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { AccessAnswer, DepositoClient } from "../../client/index.ts";
import { useAction } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Field, fieldValue, Select } from "../components/form-fields.tsx";
import { text } from "../text/text.ts";

interface CheckAccessProps {
  readonly client: DepositoClient;
  /** A user's name, or a key's id. */
  readonly name: string;
  /** Shown in place of `name`. */
  readonly label?: string | null;
  readonly onClose: () => void;
}

const plainField = { required: true, autocomplete: "off", spellcheck: false, autocapitalize: "none" } as const;

export function CheckAccessDialog({ client, name, label, onClose }: CheckAccessProps) {
  const { check: strings, actions: actionNames } = text.value.access.users;
  const labels = new Map<string, string>(actions.map((each) => [each, actionNames[each]]));
  const [result, setResult] = useState<AccessAnswer>();
  const { isBusy, error, submit } = useAction();
  const [action, setAction] = useState("get");
  const check = async (form: HTMLFormElement) => {
    setResult(undefined);
    setResult(
      await client.userCan(name, {
        action: action || fieldValue(form, "s3Action"),
        path: fieldValue(form, "path").trim(),
      }),
    );
  };
  return (
    <Dialog title={strings.title(escapeUnprintable(label ?? name))} isBusy={isBusy} onClose={onClose}>
      <form class="fields" onSubmit={submit(check)} onInput={() => setResult(undefined)}>
        <p>{strings.help}</p>
        <Select
          label={strings.action}
          value={action}
          options={[...labels, ["", strings.other]]}
          onChange={({ currentTarget }) => setAction(currentTarget.value)}
        />
        {action === "" && (
          <Field label={strings.s3Action} name="s3Action" placeholder="s3:GetObjectTagging" {...plainField} />
        )}
        <Field label={strings.path} name="path" {...plainField} />
        <div role="status">
          {result !== undefined && (
            <p>
              <strong>{strings.answers[result.answer]}</strong>: {labels.get(result.action) ?? result.action}{" "}
              <bdi>{escapeUnprintable(result.path)}</bdi>
              <br />
              {escapeUnprintable(describeReason(result, strings.reasons))}
            </p>
          )}
        </div>
        <ErrorMessage error={error} />
        <div class="dialog-actions">
          <Button disabled={isBusy} onClick={onClose}>
            {text.value.close}
          </Button>
          <Button type="submit" class="primary" disabled={isBusy}>
            {strings.submit}
          </Button>
        </div>
      </form>
    </Dialog>
  );
}
