import {
  watchExpiry,
  type DatedCertificate,
  type Given,
  type KeyMaterial,
} from '@bellwether/basics';
import { datesIn } from './key-material.ts';

const ADVICE =
  "pass a renewed one to renewCertificates, or replace the file of a command's --cert or --ca";

/**
 * Logs upcoming expiries in an embedded node's key material. A server watches its files instead.
 */
export class MaterialWatch {
  #dates: readonly DatedCertificate[];
  readonly close: () => void;

  constructor(material: Given<KeyMaterial>, onEvent: (text: string) => void) {
    this.#dates = datesIn(material);
    this.close = watchExpiry(
      () => this.#dates,
      ({ file, what }) => onEvent(`tls.${file}: ${what}: ${ADVICE}`),
    );
  }

  renew(material: Given<KeyMaterial>): void {
    this.#dates = datesIn(material);
  }
}
