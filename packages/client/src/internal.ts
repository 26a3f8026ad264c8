/**
 * The parts of the client that the other packages of Bellwether use. They may change in any release.
 *
 * @internal
 */
export { answerChallenge } from './session/digest-md5.ts';
