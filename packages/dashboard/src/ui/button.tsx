import type { ComponentChildren } from 'preact';

interface ButtonProps {
  /** `main` is the primary action, `danger` is irreversible, and `quiet` is secondary. */
  readonly kind?: 'plain' | 'main' | 'danger' | 'quiet';
  /** The accessible name and tooltip, for buttons that show only an icon. */
  readonly label?: string | undefined;
  /** The state of a toggle button. */
  readonly pressed?: boolean | undefined;
  readonly disabled?: boolean | undefined;
  readonly type?: 'button' | 'submit';
  readonly onClick?: (() => void) | undefined;
  readonly children: ComponentChildren;
}

export function Button(props: ButtonProps) {
  const { kind = 'plain', label, pressed, disabled, type = 'button', onClick, children } = props;
  return (
    <button
      class="button"
      data-kind={kind}
      type={type}
      aria-label={label}
      title={label}
      aria-pressed={pressed}
      disabled={disabled}
      onClick={onClick}
    >
      {children}
    </button>
  );
}
