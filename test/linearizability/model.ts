/** What stands under a name, where equal strings are equal states; undefined: nothing yet. */
export type State = string | undefined;

/** The one sequential truth that histories of some kind of operation are held against. */
export interface Model<Operation, Result> {
  perform(state: State, operation: Operation): { readonly state: State; readonly result: Result };
  sameResult(one: Result, other: Result): boolean;
  /** Whether an operation never changes anything. */
  isReadOnly(operation: Operation): boolean;
  /** Whether an operation with this result has changed nothing, in whichever state it was performed. */
  provesNoChange(result: Result): boolean;
}
