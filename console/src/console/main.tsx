import { render } from "preact";
import { Header } from "../common/header";

render(<Header title="console" />, document.body);
