/** A hook that loads one file's record and keeps it current, for the details panel and the viewer. */

import { effect } from "@preact/signals";
import { useEffect, useState } from "preact/hooks";
import type { FileRecordJson } from "../../../client/index.ts";
import { onFileEvent } from "../../state/events.ts";
import { listing } from "../../state/files/listing.ts";
import { client } from "../../state/session.ts";

interface RecordState {
  readonly record: FileRecordJson | undefined;
  readonly error: unknown;
}

/** Returns the file's record, and reloads it whenever the listing or the file's replicas change. */
export function useRecord(name: string): RecordState {
  const [state, setState] = useState<RecordState>({ record: undefined, error: undefined });
  useEffect(() => {
    let latest = 0;
    const load = async () => {
      const sequence = ++latest;
      try {
        const record = await client.peek()?.stat(name);
        if (sequence === latest) setState({ record, error: undefined });
      } catch (error) {
        if (sequence === latest) setState(({ record }) => ({ record, error }));
      }
    };
    const disposers = [
      onFileEvent((event) => {
        if (event.name === name) void load();
      }),
      effect(() => {
        void listing.value; // subscribe to the listing, which is polled
        void load();
      }),
    ];
    return () => {
      latest = -1;
      for (const dispose of disposers) dispose();
    };
  }, [name]);
  return state;
}
