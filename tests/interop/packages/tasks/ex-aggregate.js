import { program } from "./lib/program.js";

export default program(({ mock }) => Promise.all(Array.from({ length: 4 }, () => fetch(`${mock}/ok`).then((response) => response.json()))));
