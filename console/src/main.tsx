import "uplot/dist/uPlot.min.css";
import "./styles/base.css";
import "./styles/parts.css";
import "./styles/pages.css";

import { render } from "preact";
import { App } from "./app";
import { applyTheme, storedTheme } from "./parts/theme";

applyTheme(storedTheme());
render(<App />, document.body.appendChild(document.createElement("div")));
