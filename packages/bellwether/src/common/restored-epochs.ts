/**
 * A restored cluster starts this many epochs above the backup, whose cluster may have had
 * elections since.
 */
export const EPOCHS_ABOVE_BACKUP = 100;
