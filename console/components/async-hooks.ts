import { useEffect, useState } from "preact/hooks";

type FormEvent = SubmitEvent & { readonly currentTarget: HTMLFormElement };

/** Runs an action of the user; tells whether it is under way, and why the last one failed. */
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
  /** The same for a form, which the browser itself sends nowhere. */
  const submit = (action: (form: HTMLFormElement) => Promise<unknown>) => (event: FormEvent) => {
    event.preventDefault();
    const form = event.currentTarget;
    void run(() => action(form));
  };
  return { isBusy, error, run, submit };
}

interface QueryState<Data> {
  /** The key that the answer belongs to. */
  readonly key?: string;
  readonly data?: Data;
  readonly error?: unknown;
}

/** The last answer of `load`, which is called again when `key` changes. */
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
