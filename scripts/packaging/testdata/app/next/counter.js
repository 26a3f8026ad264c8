import { jsonCodec, jsonRestore, jsonSnapshot } from 'bellwether';

export class Counter {
  codec = jsonCodec();
  value = 0;

  apply(amount) {
    return (this.value += amount);
  }

  snapshot() {
    return jsonSnapshot(this.value);
  }

  restore() {
    return jsonRestore((value) => (this.value = value));
  }
}
