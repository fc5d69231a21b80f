/** The name of a remote or a mirror in its table, with its address. The status has no addresses: only operators see them. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { usePolled } from "../components/use-polled.ts";
import { operator } from "../state/session.ts";

/** Returns the addresses by name. The server accepts no address that has credentials in it. */
export function useAddresses(kind: "remotes" | "mirrors", names: readonly string[]): ReadonlyMap<string, string> {
  const api = names.length === 0 ? undefined : operator.value;
  const { data = [] } = usePolled(
    async (signal) => await api?.[kind].list({ signal }),
    undefined,
    `${api !== undefined} ${names.join()}`,
  );
  return new Map(data.map(({ name, address }) => [name, address]));
}

export function StoreName({ name, address }: { readonly name: string; readonly address: string | undefined }) {
  return (
    <th scope="row">
      <strong>{name}</strong>
      {address !== undefined && <small class="store-address">{escapeUnprintable(address)}</small>}
    </th>
  );
}
