/** The table of recent failures on the Activity page. Anybody who can reach a node can put text into it. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { FailedRequestJson } from "../../client/index.ts";
import { TableHead } from "../components/action-table.tsx";
import { Time } from "../components/time.tsx";
import { shortTime } from "../format.ts";
import { type KeyNames, requestText } from "../state/activity.ts";
import { cluster } from "../state/cluster.ts";
import { account } from "../state/session.ts";
import { text } from "../text/text.ts";

/** The table is drawn again with every poll. */
const maxRows = 200;

interface FailureTableProps {
  readonly failures: readonly FailedRequestJson[];
  readonly keyNames: KeyNames;
}

export function FailureTable({ failures, keyNames }: FailureTableProps) {
  const { activity: strings, requestId } = text.value;
  return (
    <>
      <table class="nodes failures" aria-label={strings.failures}>
        <TableHead titles={[strings.when, strings.who, strings.what, strings.why, requestId]} />
        <tbody>
          {failures.slice(0, maxRows).map((failure) => (
            <FailureRow
              key={`${failure.node} ${failure.at} ${failure.requestId}`}
              failure={failure}
              keyNames={keyNames}
            />
          ))}
        </tbody>
      </table>
      {failures.length > maxRows && <p class="more">{strings.more(maxRows, failures.length)}</p>}
    </>
  );
}

function FailureRow({ failure, keyNames }: { readonly failure: FailedRequestJson; readonly keyNames: KeyNames }) {
  const { activity: strings, requestId } = text.value;
  const { caller, client, name, status, errorCode, reason } = failure;
  const keyName = keyNames.get(caller);
  return (
    <tr class="node">
      <td>
        <Time at={failure.at} />
        {failure.count > 1 && <small>{strings.repeated(failure.count, shortTime(failure.firstAt))}</small>}
      </td>
      <th scope="row">
        {caller === null ? <span class="dim">{strings.unknownCaller}</span> : escapeUnprintable(keyName || caller)}
        {caller !== null && keyName && keyName !== caller && <small>{escapeUnprintable(caller)}</small>}
        {client !== null && client !== caller && client !== account.value?.clientId && (
          <small>{strings.ofClient(client)}</small>
        )}
        <small>{escapeUnprintable(failure.address)}</small>
      </th>
      <td>
        {escapeUnprintable(requestText(failure))}
        {name !== null && <small>{escapeUnprintable(name)}</small>}
      </td>
      <td>
        <strong>
          {status === 0 ? strings.noResponse : status} {errorCode}
        </strong>
        {reason !== null && <p lang="en">{escapeUnprintable(reason)}</p>}
      </td>
      <td data-name={requestId}>
        <code>{escapeUnprintable(failure.requestId)}</code>
        {cluster.value?.nodes.length !== 1 && <small>{strings.onNode(failure.node)}</small>}
      </td>
    </tr>
  );
}
