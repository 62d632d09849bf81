import sanitize from "sanitize-html";
import { program } from "./lib/program.js";

export default program(() => sanitize('<p onclick="x()">a<script>b</script><a href="javascript:c">d</a><a href="https://e.example/">f</a></p>'));
