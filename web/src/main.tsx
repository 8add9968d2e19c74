// The page's entry point.
import "uplot/dist/uPlot.min.css";
import "./styles/base.css";
import "./styles/frame.css";
import "./styles/parts.css";
import "./styles/picture.css";
import "./styles/views.css";
import "./styles/agents.css";
import "./styles/log.css";
import { render } from "preact";
import { App } from "./frame/app";
import { onKey } from "./frame/keys";

addEventListener("keydown", onKey);
render(<App />, document.body);
