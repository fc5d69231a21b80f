/** Finds a store by its name: the backup, cold storage or a mirror. */

import type { MirrorJson, RemoteJson } from "../../../client/index.ts";
import type { Session } from "../../session.ts";

const named = (name: string) => (store: { readonly name: string }) => store.name.toLowerCase() === name.toLowerCase();

export async function findMirror(session: Session, name: string): Promise<MirrorJson | undefined> {
  return (await session.operator().mirrors.list({ signal: session.signal })).find(named(name));
}

export async function findRemote(session: Session, name: string): Promise<RemoteJson | undefined> {
  return (await session.operator().remotes.list({ signal: session.signal })).find(named(name));
}

export async function findStore(session: Session, name: string): Promise<RemoteJson | MirrorJson | undefined> {
  return (await findRemote(session, name)) ?? (await findMirror(session, name));
}
