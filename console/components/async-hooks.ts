/** Preact hooks for asynchronous work: `useAction` runs a user action, and `useQuery` loads data for a component. */

import { useEffect, useState } from "preact/hooks";

type FormEvent = SubmitEvent & { readonly currentTarget: HTMLFormElement };

/** Runs a user action. Returns whether an action is in flight, and the error of the last one. */
export function useAction() {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<unknown>();
  const run = async (action: () => Promise<unknown>): Promise<void> => {
    setBusy(true);
    setError(undefined);
    try {
      await action();
    } catch (thrown) {
      setError(thrown);
    } finally {
      setBusy(false);
    }
  };
  /** Wraps an action as a form's submit handler, and suppresses the browser's own submission. */
  const submit = (action: (form: HTMLFormElement) => Promise<unknown>) => (event: FormEvent) => {
    event.preventDefault();
    const form = event.currentTarget;
    void run(() => action(form));
  };
  return { isBusy, error, run, submit };
}

interface QueryState<Data> {
  /** The key for which the last request completed. */
  readonly key?: string;
  readonly data?: Data;
  readonly error?: unknown;
}

/** Returns the latest result of `load`, and calls `load` again whenever `key` changes. */
export function useQuery<Data>(key: string, load: (signal: AbortSignal) => Promise<Data>): QueryState<Data> {
  const [state, setState] = useState<QueryState<Data>>({});
  useEffect(() => {
    const controller = new AbortController();
    const update = (result: QueryState<Data>) => {
      if (!controller.signal.aborted) setState((previous) => ({ ...previous, error: undefined, ...result, key }));
    };
    load(controller.signal).then(
      (data) => update({ data }),
      (error: unknown) => update({ error }),
    );
    return () => controller.abort();
  }, [key]);
  return state;
}

const typingPauseMs = 200;

/** Returns `typed` as it was at the last pause in the typing, because a search can read a whole list on the node. */
export function useSettled(typed: string): string {
  const [settled, setSettled] = useState(typed);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(typed), typingPauseMs);
    return () => clearTimeout(timer);
  }, [typed]);
  return settled;
}
