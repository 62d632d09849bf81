export default {
    fetch: (): Response => Response.json({ name: "lamp", price: 3 }),
};
