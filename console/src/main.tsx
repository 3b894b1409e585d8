import "uplot/dist/uPlot.min.css";
import "./styles/base.css";
import "./styles/parts.css";
import "./styles/pages.css";

import { render } from "preact";
import { takeTokenFromLink } from "./api/client";
import { App } from "./app";
import { applyTheme, storedTheme } from "./parts/theme";

takeTokenFromLink();
// A link that is pasted into an open console changes only the fragment.
window.addEventListener("hashchange", () => takeTokenFromLink() && location.reload());
applyTheme(storedTheme());
render(<App />, document.body.appendChild(document.createElement("div")));
