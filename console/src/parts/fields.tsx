// Labelled inputs.
import type { VNode } from "preact";
import { useId } from "preact/hooks";

interface FieldProps {
  label: string;
  value: string;
  onChange: (value: string) => void;
  hint?: string | undefined;
}

function Labelled(props: Pick<FieldProps, "label" | "hint"> & { children: (id: string) => VNode }): VNode {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{props.label}</label>
      {props.children(id)}
      {props.hint && <small>{props.hint}</small>}
    </div>
  );
}

interface TextFieldProps extends FieldProps {
  kind?: "text" | "integer" | "password" | "datetime-local";
  placeholder?: string;
  required?: boolean;
  autocomplete?: string;
}

export function TextField({ kind = "text", autocomplete = "off", ...props }: TextFieldProps): VNode {
  return (
    <Labelled label={props.label} hint={props.hint}>
      {(id) => (
        <input
          id={id}
          type={kind === "integer" ? "text" : kind}
          pattern={kind === "integer" ? "\\s*-?\\d{1,15}\\s*" : undefined}
          title={kind === "integer" ? "A whole number" : undefined}
          step={kind === "datetime-local" ? 1 : undefined}
          value={props.value}
          placeholder={props.placeholder}
          required={props.required}
          autocomplete={autocomplete}
          spellcheck={false}
          onInput={(event) => props.onChange(event.currentTarget.value)}
        />
      )}
    </Labelled>
  );
}

export function TextArea(props: FieldProps & { rows: number; placeholder?: string }): VNode {
  return (
    <Labelled label={props.label} hint={props.hint}>
      {(id) => (
        <textarea
          id={id}
          rows={props.rows}
          value={props.value}
          placeholder={props.placeholder}
          spellcheck={false}
          onInput={(event) => props.onChange(event.currentTarget.value)}
        />
      )}
    </Labelled>
  );
}

/** `options` has a label for each value. */
export function Select(props: FieldProps & { options: Record<string, string> }): VNode {
  return (
    <Labelled label={props.label} hint={props.hint}>
      {(id) => (
        <select id={id} value={props.value} onChange={(event) => props.onChange(event.currentTarget.value)}>
          {Object.entries(props.options).map(([value, label]) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
        </select>
      )}
    </Labelled>
  );
}

export function Checkbox(props: { label: string; checked: boolean; onChange: (checked: boolean) => void }): VNode {
  return (
    <label class="checkbox">
      <input
        type="checkbox"
        checked={props.checked}
        onChange={(event) => props.onChange(event.currentTarget.checked)}
      />
      {props.label}
    </label>
  );
}

export function Search({ label, value, onChange }: FieldProps): VNode {
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      value={value}
      spellcheck={false}
      onInput={(event) => onChange(event.currentTarget.value)}
    />
  );
}

export function submitted(action: () => void): (event: Event) => void {
  return (event) => {
    event.preventDefault();
    action();
  };
}
