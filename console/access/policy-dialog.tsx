/** The dialogs that edit a named policy and a bucket's policy. Neither saves a draft before it has shown its preview. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { DepositoClient } from "../../client/index.ts";
import type { Policy } from "../../client/wire/policy.ts";
import { useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Field } from "../components/form-fields.tsx";
import { confirmMissingBuckets } from "../state/access/missing-buckets.ts";
import { foldersOf, foldersToSend, type RightRow, rowsOfFolders, withNewRow } from "../state/access/rights-draft.ts";
import { isEmpty, requireUnchanged } from "../state/access/save-policy.ts";
import { text } from "../text/text.ts";
import { Effects, JsonField, policyMessageOf, usePreview } from "./policy-fields.tsx";
import { RightsFields } from "./rights-fields.tsx";

interface DialogProps {
  readonly client: DepositoClient;
  readonly onClose: () => void;
  /** Takes the name of the policy or of the bucket. */
  readonly onSaved: (name: string) => void;
}

/** JSON text, or rows of folders. */
type Content = string | readonly RightRow[];

/** `policy` is undefined for a new one. */
export function PolicyDialog({
  client,
  policy,
  onClose,
  onSaved,
}: DialogProps & { readonly policy: Policy | undefined }) {
  const { policies: strings, users, label } = text.value.access;
  const [name, setName] = useState(policy?.name ?? "");
  const [initial] = useState(() => contentOf(policy));
  const [content, setContent] = useState(initial);
  const draft = typeof content === "string" ? { document: content } : { folders: foldersToSend(foldersOf(content)) };
  const isBlank = draft.folders === undefined ? draft.document.trim() === "" : isEmpty(draft.folders);
  const { preview, error, isValid } = usePreview(client, name === "" || isBlank ? undefined : { name, ...draft });
  const isTaken = policy === undefined && typeof preview?.current === "string";
  const save = async () => {
    if (typeof content !== "string") await confirmMissingBuckets(client, content);
    await requireUnchanged(client, { name, ...draft }, policy?.document ?? null);
    await client.policies.set(name, draft);
    onSaved(name);
  };
  return (
    <Confirm
      title={policy === undefined ? strings.add : strings.editPolicy(escapeUnprintable(name))}
      detail={typeof content === "string" ? users.editDetail : strings.detail}
      action={users.save}
      isReady={isValid && !isTaken && content !== initial}
      messageOf={policyMessageOf}
      onClose={onClose}
      onConfirm={save}
    >
      {policy === undefined && (
        <Field
          label={label}
          required
          autocomplete="off"
          spellcheck={false}
          autocapitalize="none"
          onInput={({ currentTarget }) => setName(currentTarget.value.trim())}
        />
      )}
      {policy?.translated && <p class="dim">{strings.translated}</p>}
      {typeof content === "string" ? (
        <>
          <JsonField value={content} error={preview?.error} onChange={setContent} />
          <Button
            disabled={!isBlank && !(isValid && preview?.folders)}
            onClick={() => setContent(isBlank ? withNewRow([]) : rowsOfFolders(preview?.folders))}
          >
            {strings.asFolders}
          </Button>
        </>
      ) : (
        <>
          <RightsFields rows={content} holder="policy" onChange={setContent} />
          <Button
            disabled={!isBlank && !isValid}
            onClick={() => setContent(isBlank ? "" : indented(preview?.document))}
          >
            {strings.asJson}
          </Button>
          <ErrorMessage error={preview?.error} message={preview?.error?.message} />
        </>
      )}
      {isTaken ? (
        <p class="problem" role="alert">
          {strings.taken}
        </p>
      ) : (
        <Effects preview={preview} nobody={strings.affectsNobody} />
      )}
      <ErrorMessage error={error} />
    </Confirm>
  );
}

export function BucketPolicyDialog({ client, bucket, onClose, onSaved }: DialogProps & { readonly bucket: string }) {
  const { policies: strings, users } = text.value.access;
  const { data: saved, error: readError } = useQuery(bucket, (signal) =>
    client.policies.getForBucket(bucket, { signal }),
  );
  const [edited, setEdited] = useState<string>();
  const shown = saved?.document ?? null;
  const document = edited ?? indented(shown ?? undefined);
  const isBlank = document.trim() === "";
  const draft = isBlank ? { bucket } : { bucket, document };
  const { preview, error, isValid } = usePreview(client, isBlank && shown === null ? undefined : draft);
  const action = isBlank && shown !== null ? strings.removeFromBucket : users.save;
  const save = async () => {
    await requireUnchanged(client, draft, shown);
    await (isBlank ? client.policies.removeForBucket(bucket) : client.policies.setForBucket(bucket, document));
    onSaved(bucket);
  };
  return (
    <Confirm
      title={strings.ofBucket(escapeUnprintable(bucket))}
      detail={strings.bucketDetail}
      action={preview?.becomesPublic ? strings.saveAndPublish : action}
      isDestructive={preview?.becomesPublic === true}
      isReady={isValid && edited !== undefined}
      messageOf={policyMessageOf}
      onClose={onClose}
      onConfirm={save}
    >
      {saved !== undefined && <JsonField value={document} error={preview?.error} onChange={setEdited} />}
      {saved !== undefined && isBlank && (
        <Button onClick={() => setEdited(exampleFor(bucket))}>{strings.example}</Button>
      )}
      <Effects preview={preview} nobody={strings.namesNobody} />
      <ErrorMessage error={readError ?? error} />
    </Confirm>
  );
}

function contentOf(policy: Policy | undefined): Content {
  if (policy === undefined) return withNewRow([]);
  return policy.folders === undefined ? indented(policy.document) : rowsOfFolders(policy.folders);
}

/** Programs store a policy on one line. A document with several lines keeps its author's layout. */
function indented(document = ""): string {
  return document === "" || document.trim().includes("\n") ? document : JSON.stringify(JSON.parse(document), null, 2);
}

/** The example publishes nothing, in case it is saved as it is. */
function exampleFor(bucket: string): string {
  const statement = {
    Effect: "Deny",
    Principal: "*",
    Action: "s3:DeleteObject",
    Resource: `arn:aws:s3:::${bucket}/archive/*`,
  };
  return JSON.stringify({ Version: "2012-10-17", Statement: [statement] }, null, 2);
}
