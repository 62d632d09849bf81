import { createSchema, createYoga } from "graphql-yoga";

const schema = createSchema({
    typeDefs: "type Query { hello(name: String!): String } type Subscription { count: Int }",
    resolvers: {
        Query: { hello: (_: unknown, { name }: { name: string }) => `hello ${name}` },
        Subscription: {
            count: {
                async *subscribe() {
                    for (const count of [1, 2]) yield { count };
                },
            },
        },
    },
});

export default { fetch: createYoga({ schema, graphqlEndpoint: "/yoga/graphql" }).fetch };
