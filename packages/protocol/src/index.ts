/**
 * ZooKeeper's wire format. For Bellwether's own packages.
 *
 * @packageDocumentation
 * @internal
 */

export * from './protocol-error.ts';
export * from './limits.ts';
export * from './jute-reader.ts';
export * from './jute-writer.ts';
export * from './op-code.ts';
export * from './contender-names.ts';
export * from './error-code.ts';
export * from './create-mode.ts';
export * from './ephemeral-owner.ts';
export * from './xid.ts';
export * from './watch-types.ts';
export * from './acl.ts';
export * from './stat.ts';
export * from './operations/connect.ts';
export * from './operations/headers.ts';
export * from './operations/watcher-event.ts';
export * from './operations/create.ts';
export * from './operations/create2.ts';
export * from './operations/create-ttl.ts';
export * from './operations/delete.ts';
export * from './operations/exists.ts';
export * from './operations/get-data.ts';
export * from './operations/set-data.ts';
export * from './operations/get-children.ts';
export * from './operations/get-children2.ts';
export * from './operations/get-acl.ts';
export * from './operations/set-acl.ts';
export * from './operations/sync.ts';
export * from './operations/check.ts';
export * from './operations/multi.ts';
export * from './operations/multi-read.ts';
export * from './operations/get-all-children-number.ts';
export * from './operations/get-ephemerals.ts';
export * from './operations/set-watches.ts';
export * from './operations/set-watches2.ts';
export * from './operations/add-watch.ts';
export * from './operations/check-watches.ts';
export * from './operations/remove-watches.ts';
export * from './operations/who-am-i.ts';
export * from './operations/auth.ts';
export * from './operations/sasl.ts';
export * from './operations/reconfig.ts';
