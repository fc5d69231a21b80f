/** The operator's section on encryption on the Cluster page: each node's key, and the job for existing files. */

import { useState } from "preact/hooks";
import {
  erasureLines,
  hasErasure,
  keyText,
  neededKeyLines,
  nodeKeyState,
} from "../../client/display/encryption-keys.ts";
import type { EncryptionKeysJson, OperatorClient } from "../../client/index.ts";
import { TableHead } from "../components/action-table.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { usePolled } from "../components/use-polled.ts";
import { text } from "../text/text.ts";
import { EncryptionJob } from "./encryption-job.tsx";
import { Cell } from "./node-row.tsx";

/** Loads nothing until it is unfolded, because counting the plain files reads the whole catalog. */
export function Encryption({ operator }: { readonly operator: OperatorClient }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details class="encryption" onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>
        <h2>{text.value.encryption.title}</h2>
      </summary>
      {isOpen && <KeysAndJob operator={operator} />}
    </details>
  );
}

function KeysAndJob({ operator }: { readonly operator: OperatorClient }) {
  const { encryption: strings, loading } = text.value;
  const { data: state, error } = usePolled((signal) => operator.encryptionKeys({ signal }));
  if (state === undefined) return error === undefined ? <p class="dim">{loading}</p> : <ErrorMessage error={error} />;
  const isSetUp = state.keys.length > 0;
  return (
    <>
      <ErrorMessage error={error} />
      {neededKeyLines(state, strings.keys).map((line) => (
        <p key={line}>{line}</p>
      ))}
      {(isSetUp || state.nodes.some(({ key }) => key !== null)) && <KeyTable state={state} />}
      {erasureLines(state, strings.keys).map((line) => (
        <p key={line} class="dim">
          {line}
        </p>
      ))}
      {isSetUp && <EncryptionJob operator={operator} />}
    </>
  );
}

function KeyTable({ state }: { readonly state: EncryptionKeysJson }) {
  const { table, columns, erasure, keys } = text.value.encryption;
  const showsErasure = hasErasure(state);
  return (
    <table class="nodes" aria-label={table}>
      <TableHead titles={[...Object.values(columns), ...(showsErasure ? [erasure] : [])]} />
      <tbody>
        {state.nodes.map((node) => {
          const keyState = nodeKeyState(node, state);
          return (
            <tr key={node.id} class={`node ${keyState === "ok" ? "up" : keyState === "waiting" ? "draining" : "down"}`}>
              <th scope="row">
                <strong>{node.id}</strong>
              </th>
              <td class="node-condition">
                <span>{keys.states[keyState]}</span>
              </td>
              <Cell name={columns.key}>{keyText(node.key)}</Cell>
              <Cell name={columns.otherKey}>{keyText(node.otherKey)}</Cell>
              {showsErasure && <Cell name={erasure}>{keys.erasure[node.erasure]}</Cell>}
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}
