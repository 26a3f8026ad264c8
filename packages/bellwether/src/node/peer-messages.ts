/**
 * The number with which a message between the services of two nodes begins. Two more are in the
 * package `coordination`: touched sessions begin with their count, and a report of digests with -1.
 * The streams of whole-cluster backups, in the package `cluster`, begin with -50.
 */
export const MessageKind = {
  contactQuestion: -2,
  contactAnswer: -3,
  rollCallQuestion: -20,
  rollCallAnswer: -21,
  censusQuestion: -30,
  censusAnswer: -31,
  groupsQuestion: -40,
  groupsAnswer: -41,
  rightsQuestion: -42,
  rightsAnswer: -43,
  backupRecord: -70,
} as const;
