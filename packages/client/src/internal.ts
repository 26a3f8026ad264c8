/**
 * Client internals for other Bellwether packages. They may change in any release.
 *
 * @internal
 */
export { answerChallenge } from './session/digest-md5.ts';
