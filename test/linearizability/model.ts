/** The interface of the sequential models that the checker compares histories with. */

/** The state of one name. Equal strings are equal states, and undefined is the initial, empty state. */
export type State = string | undefined;

/** The sequential specification of one kind of operation. */
export interface Model<Operation, Result> {
  perform(state: State, operation: Operation): { readonly state: State; readonly result: Result };
  sameResult(one: Result, other: Result): boolean;
  /** Whether an operation never changes anything. */
  isReadOnly(operation: Operation): boolean;
  /** Whether this result proves that the operation changed nothing, whatever state it was performed in. */
  provesNoChange(result: Result): boolean;
}
