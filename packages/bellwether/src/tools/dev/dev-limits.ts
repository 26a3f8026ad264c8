export const DEV_NODES_MAX = 9;

/** Who may change the members of a local cluster, and write everywhere: for `--auth`. */
export const DEV_SUPER_USER = 'super:dev';
