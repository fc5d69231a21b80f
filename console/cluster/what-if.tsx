/**
 * The "what if" panel on the Cluster page. The user selects nodes, whole machines or remotes, and sees which files would
 * become unreachable or at risk if they went offline.
 */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { ClusterStatusJson, WhatIfJson } from "../../client/index.ts";
import { TableHead } from "../components/action-table.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Choice } from "../components/form-fields.tsx";
import { usePolled } from "../components/use-polled.ts";
import { count } from "../format.ts";
import { connection } from "../state/cluster.ts";
import { filesLink } from "../state/route.ts";
import { statusClient } from "../state/session.ts";
import { text } from "../text/text.ts";

const maxNames = 10;

export function WhatIf({ status: { nodes, remotes = [] } }: { readonly status: ClusterStatusJson }) {
  const strings = text.value.access.whatIf;
  const [selected, setSelected] = useState<readonly string[]>([]);
  const remoteChoices = remotes.map(({ name }) => ({
    label: text.value.remoteStatus.named(name),
    ids: [`remote:${name}`],
  }));
  const off = [...nodes.map(({ id }) => id), ...remoteChoices.flatMap(({ ids }) => ids)].filter((id) =>
    selected.includes(id),
  );
  // An operator may stop a node because of this answer, so an outdated one must never show. The question includes the
  // state of every node and remote: when one changes, the answer disappears at once and is requested again.
  const question = JSON.stringify([
    off,
    connection.value,
    nodes.map(({ id, state, condition, membership }) => [id, state, condition, membership]),
    remotes.map(({ name, state }) => [name, state]),
  ]);
  const { data, error } = usePolled(
    async (signal) => ({
      question,
      result: off.length === 0 ? undefined : await statusClient.value?.whatIf(off, { signal }),
    }),
    () => off.length > 0,
    question,
  );
  const result = error === undefined && data?.question === question ? data.result : undefined;
  const areOff = (ids: readonly string[]) => ids.every((id) => off.includes(id));
  const toggle = (ids: readonly string[]) =>
    setSelected(areOff(ids) ? off.filter((id) => !ids.includes(id)) : [...off, ...ids]);
  const machines = [...new Set(nodes.flatMap(({ machine }) => machine ?? []))].map((name) => ({
    label: text.value.nodes.machine(name),
    ids: nodes.filter(({ machine }) => machine === name).map(({ id }) => id),
  }));
  const choices = [
    ...nodes.map(({ id }) => ({ label: id, ids: [id] })),
    ...machines.filter(({ ids }) => ids.length > 1),
    ...remoteChoices,
  ];
  return (
    <details class="what-if">
      <summary>{strings.title}</summary>
      <fieldset>
        <legend>{strings.choose}</legend>
        {choices.map(({ label, ids }) => (
          <Choice key={label} label={label} checked={areOff(ids)} onChange={() => toggle(ids)} />
        ))}
      </fieldset>
      <ErrorMessage error={error} />
      <div role="status">
        {result !== undefined && <WhatIfResult result={result} />}
        {result === undefined && off.length > 0 && error === undefined && <p class="dim">{text.value.loading}</p>}
      </div>
    </details>
  );
}

function WhatIfResult({ result }: { readonly result: WhatIfJson }) {
  const { majority, keys = true, losesVoterWithKey, writes, files, folders, names } = result;
  const strings = text.value.access.whatIf;
  const isHarmless = result.safe && files.atRisk === 0;
  const endangered = folders.filter(({ unreachable, atRisk }) => unreachable + atRisk > 0);
  return (
    <>
      {result.hostedRemotes?.map((name) => (
        <p key={name}>{strings.hostedRemote(name)}</p>
      ))}
      {!majority && <p class="grave">{strings.noMajority}</p>}
      {!keys && <p class="grave">{strings.noKey}</p>}
      {majority && keys && !writes && <p class="grave">{strings.noWrites}</p>}
      {losesVoterWithKey && <p class="grave">{strings.noVoterWithKey}</p>}
      {files.unreachable > 0 && <p class="grave">{strings.unreachable(files.unreachable)}</p>}
      {files.atRisk > 0 && <p>{strings.atRisk(files.atRisk)}</p>}
      {isHarmless && <p>{strings.noImpact}</p>}
      {names.length > 0 && (
        <ul>
          {names.slice(0, maxNames).map((name) => (
            <li key={name}>
              <a href={filesLink(name)}>{escapeUnprintable(name)}</a>
            </li>
          ))}
          {names.length > maxNames && <li>…</li>}
        </ul>
      )}
      {endangered.length > 0 && (
        <table class="folders">
          <TableHead titles={[strings.folder, strings.unreachableColumn, strings.atRiskColumn]} />
          <tbody>
            {endangered.map(({ prefix, unreachable, atRisk }) => (
              <tr key={prefix}>
                <th scope="row">
                  <a href={filesLink(prefix)}>{prefix === "" ? "/" : escapeUnprintable(prefix)}</a>
                </th>
                <td>{count(unreachable)}</td>
                <td>{count(atRisk)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </>
  );
}
