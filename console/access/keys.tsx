/** The table of a client's access keys on the Access page, with actions to create, check and remove keys. */

import { useState } from "preact/hooks";
import { presetActions } from "../../client/base/rights.ts";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { ClientKey, CreatedKey, DepositoClient, FailedRequestJson } from "../../client/index.ts";
import { keyList } from "../../client/operations/lists.ts";
import { ActionTable } from "../components/action-table.tsx";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { PagedList } from "../components/paged-list.tsx";
import { Time } from "../components/time.tsx";
import { hasFullAccess } from "../state/access/own-key.ts";
import { account } from "../state/session.ts";
import { text } from "../text/text.ts";
import { CheckAccessDialog } from "./check-access-dialog.tsx";
import { CreateKeyDialog, NewSecretDialog } from "./create-key-dialog.tsx";
import { LastRefusal } from "./last-refusal.tsx";
import { lastUseText } from "./last-use.ts";
import { RightsList } from "./rights-list.tsx";
import { S3Connection } from "./s3-connection.tsx";

interface KeysProps {
  readonly client: DepositoClient;
  /** Counts the changes to users and keys. */
  readonly changes: number;
  /** The last refusal of each caller. */
  readonly refusals: ReadonlyMap<string, FailedRequestJson> | undefined;
  readonly onChange: () => void;
}

/** A user manages their own keys. A restricted key gets no create or remove buttons. */
export function Keys({ client, changes, refusals, onChange }: KeysProps) {
  const { access: strings } = text.value;
  const [isCreating, setCreating] = useState(false);
  const [created, setCreated] = useState<CreatedKey>();
  const [toCheck, setToCheck] = useState<ClientKey>();
  const [toRemove, setToRemove] = useState<ClientKey>();
  const isUser = account.value?.user !== undefined && !hasFullAccess.value;
  const isLimited = !hasFullAccess.value && !isUser;
  return (
    <section>
      <div class="section-head">
        <h1>{strings.title}</h1>
        {!isLimited && (
          <Button class="primary" onClick={() => setCreating(true)}>
            {strings.create}
          </Button>
        )}
      </div>
      <p class="dim">{isLimited ? strings.limited : strings[isUser ? "ownHelp" : "help"]}</p>
      <S3Connection />
      <PagedList label={strings.title} read={keyList(client)} version={changes} none={<p>{strings.none}</p>}>
        {({ entries: keys }) =>
          keys.length > 0 && (
            <ActionTable
              label={strings.title}
              titles={[strings.name, strings.users.rights, strings.expires, strings.lastUsed]}
            >
              {keys.map((key) => (
                <KeyRow
                  key={key.keyId}
                  accessKey={key}
                  refusal={refusals?.get(key.keyId)}
                  onCheck={hasFullAccess.value && !key.root ? () => setToCheck(key) : undefined}
                  onRemove={isLimited || key.root ? undefined : () => setToRemove(key)}
                />
              ))}
            </ActionTable>
          )
        }
      </PagedList>
      {isCreating && (
        <CreateKeyDialog
          client={client}
          onClose={() => setCreating(false)}
          onCreated={(key) => {
            onChange();
            setCreated(key);
          }}
        />
      )}
      {created !== undefined && !isCreating && (
        <NewSecretDialog created={created} onClose={() => setCreated(undefined)} />
      )}
      {toCheck !== undefined && (
        <CheckAccessDialog
          client={client}
          name={toCheck.keyId}
          label={toCheck.label}
          onClose={() => setToCheck(undefined)}
        />
      )}
      {toRemove !== undefined && (
        <Confirm
          title={strings.removeKey(nameOf(toRemove))}
          detail={strings.removeKeyDetail}
          action={strings.remove}
          isDestructive
          onClose={() => setToRemove(undefined)}
          onConfirm={async () => {
            await client.removeKey(toRemove.keyId);
            onChange();
          }}
        />
      )}
    </section>
  );
}

interface KeyRowProps {
  readonly accessKey: ClientKey;
  readonly refusal: FailedRequestJson | undefined;
  readonly onCheck: (() => void) | undefined;
  readonly onRemove: (() => void) | undefined;
}

function KeyRow({ accessKey: key, refusal, onCheck, onRemove }: KeyRowProps) {
  const { access: strings } = text.value;
  const { keyId, label, can, folder, endsAt, lastUsedAt, user, userDisplayName, parentKey, admin, root } = key;
  const actions = presetActions[admin ? "full" : can];
  const rights = key.rights ?? (key.folders ?? [folder]).map((prefix) => ({ prefix, actions }));
  return (
    <tr>
      <th scope="row">
        {root ? strings.rootUser : escapeUnprintable(label ?? "")}
        {(root || label !== keyId) && <small class="mono">{keyId}</small>}
        {admin && !root && <small>{strings.administrators.role}</small>}
        {user !== undefined && (
          <small>
            {strings.ofUser(escapeUnprintable(userDisplayName === undefined ? user : `${userDisplayName} (${user})`))}
          </small>
        )}
        {parentKey !== undefined && <small>{strings.ofKey(parentKey)}</small>}
        {key.madeBy !== undefined && key.madeBy !== user && <small>{strings.administrators.madeBy(key.madeBy)}</small>}
      </th>
      <td class="wide">
        {key.disabled ? (
          <em>{strings.states.disabled}</em>
        ) : (
          <RightsList rights={rights} exceptions={key.exceptions} denied={key.denied} />
        )}
      </td>
      <td data-title={strings.expires}>{endsAt === null ? strings.never : <Time at={endsAt} />}</td>
      <td data-title={strings.lastUsed}>
        {lastUseText(lastUsedAt)}
        <LastRefusal refusal={refusal} />
      </td>
      <td class="act">
        {onCheck !== undefined && (
          <Button class="quiet" aria-label={`${strings.users.check.open}: ${nameOf(key)}`} onClick={onCheck}>
            {strings.users.check.open}
          </Button>
        )}
        {onRemove !== undefined && (
          <Button class="quiet" aria-label={strings.removeKey(nameOf(key))} onClick={onRemove}>
            {strings.remove}
          </Button>
        )}
      </td>
    </tr>
  );
}

function nameOf({ label, keyId }: Pick<ClientKey, "label" | "keyId">): string {
  return escapeUnprintable(label ?? keyId);
}
