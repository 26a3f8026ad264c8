import { jsonCodec, jsonRestore, jsonSnapshot } from 'bellwether';

export class Counter {
  codec = jsonCodec<number>();
  value = 0;

  apply(amount: number) {
    return (this.value += amount);
  }

  snapshot() {
    return jsonSnapshot(this.value);
  }

  restore() {
    return jsonRestore<number>((value) => (this.value = value));
  }
}
