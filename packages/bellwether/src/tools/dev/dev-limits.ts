export const DEV_NODES_MAX = 9;

/** The `--auth` login of a local cluster's super user. */
export const DEV_SUPER_USER = 'super:dev';
