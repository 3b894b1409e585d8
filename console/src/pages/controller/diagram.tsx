import type { VNode } from "preact";
import { useId } from "preact/hooks";
import type { Api } from "../../api/types";
import { integer } from "../../lib/format";
import { Table } from "../../parts/table";
import type { Machine, State } from "./machines";

const HALF_WIDTH = 74;
const HALF_HEIGHT = 25;
const GAP = 4; // between an arrow and a state
const LANE = 6; // by which each of two opposite arrows is moved to its right

function arrow(from: State, to: State, hasOpposite: boolean): string {
  if (from === to) return `M${from.x - 18} ${from.y + HALF_HEIGHT + GAP} c-14 42 50 42 36 0`;
  const length = Math.hypot(to.x - from.x, to.y - from.y);
  const dx = (to.x - from.x) / length;
  const dy = (to.y - from.y) / length;
  const sideX = hasOpposite ? -dy * LANE : 0;
  const sideY = hasOpposite ? dx * LANE : 0;
  // Where the line leaves the state's box, going forward (1) or backward (-1).
  const border = (state: State, sign: number): string => {
    const reach = (half: number, side: number, step: number): number =>
      (half + GAP - Math.sign(sign * step) * side) / Math.abs(step);
    const distance = sign * Math.min(reach(HALF_WIDTH, sideX, dx), reach(HALF_HEIGHT, sideY, dy));
    return `${state.x + sideX + dx * distance} ${state.y + sideY + dy * distance}`;
  };
  return `M${border(from, 1)} L${border(to, -1)}`;
}

function StateBox({ state, count }: { state: State; count: number }): VNode {
  const { name, label, x, y, tone } = state;
  const style = tone === undefined ? "passing" : count > 0 ? tone : "unused";
  return (
    <g
      class={`state ${style}`}
      role="img"
      aria-label={tone ? `${name}: ${count}` : name}
      transform={`translate(${x} ${y})`}
    >
      <rect x={-HALF_WIDTH} y={-HALF_HEIGHT} width={2 * HALF_WIDTH} height={2 * HALF_HEIGHT} rx={10} />
      <text y={tone ? -7 : 4}>{label}</text>
      {tone && (
        <text class="count" y={15}>
          {integer(count)}
        </text>
      )}
    </g>
  );
}

export function Diagram({ machine, counts }: { machine: Machine; counts: Api["Counts"] }): VNode {
  const { width, height, states, transitions } = machine;
  const marker = useId();
  return (
    <>
      <svg class="diagram" viewBox={`0 0 ${width} ${height}`}>
        <marker id={marker} viewBox="0 0 10 10" refX={9} refY={5} markerWidth={6} markerHeight={6} orient="auto">
          <path d="M0 0 10 5 0 10z" />
        </marker>
        {transitions.map(([from, to, when]) => (
          <path
            key={from.name + to.name}
            class="transition"
            d={arrow(
              from,
              to,
              transitions.some(([a, b]) => a === to && b === from),
            )}
            marker-end={`url(#${marker})`}
          >
            <title>{`${from.name} → ${to.name}: ${when}`}</title>
          </path>
        ))}
        {states.map((state) => (
          <StateBox key={state.name} state={state} count={counts[state.name] ?? 0} />
        ))}
      </svg>
      <details>
        <summary>Transitions</summary>
        <p class="muted">Nothing stays in a dashed state, so it has no count.</p>
        <Table
          rows={transitions}
          rowKey={([from, to]) => from.name + to.name}
          columns={[
            { title: "From", cell: ([from]) => from.label },
            { title: "To", cell: ([, to]) => to.label },
            { title: "When", cell: ([, , when]) => when },
          ]}
        />
      </details>
    </>
  );
}
