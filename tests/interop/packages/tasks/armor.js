import { EnvelopArmorPlugin } from "@escape.tech/graphql-armor";
import { createSchema, createYoga } from "graphql-yoga";
import { program } from "./lib/program.js";

const schema = createSchema({ typeDefs: "type Query { q: Query, n: Int }", resolvers: { Query: { q: () => ({}), n: () => 1 } } });
const yoga = createYoga({ logging: false, plugins: [EnvelopArmorPlugin({ maxDepth: { n: 2 } })], schema });
const query = async (text) => (await yoga.fetch(`http://127.0.0.1/graphql?query=${text}`)).json();

export default program(async () => [await query("{n}"), await query("{q{q{q{n}}}}")]);
