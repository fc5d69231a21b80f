/**
 * A violation of a guarantee, as a campaign reports it.
 *
 *   lost             a healed cluster does not show an acknowledged deposit or removal
 *   non-linearizable no sequential order explains a history
 *   undecided        the checker reached its step limit on a history
 *   surprise         a response that the API contract does not allow
 *   not healed       no leader, a node not ready, replicas missing, or no response, long after the last fault
 *   replicas         the disks do not match the records
 *   unanswered       a running node of a healed cluster neither responded to a request nor reset it in time
 *   orphaned blobs   blobs without a record, or stages, long after the last fault
 *   leftover         data that a node should have removed when it stopped
 *   ended            a node exited on its own, or did not exit cleanly on SIGTERM
 *   false claim      the cluster does not do what it says about its health, or does not report an outage
 *   log              a log line that must never appear
 */
export interface Violation {
  readonly kind:
    | "lost"
    | "non-linearizable"
    | "undecided"
    | "surprise"
    | "not healed"
    | "replicas"
    | "unanswered"
    | "orphaned blobs"
    | "leftover"
    | "ended"
    | "false claim"
    | "log";
  readonly text: string;
}
