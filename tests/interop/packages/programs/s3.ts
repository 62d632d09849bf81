import { GetObjectCommand, PutObjectCommand, S3Client } from "@aws-sdk/client-s3";
import { getSignedUrl } from "@aws-sdk/s3-request-presigner";

export default {
    async fetch(request: Request): Promise<Response> {
        const client = new S3Client({
            region: "test",
            endpoint: String(request.headers.get("x-mock")),
            forcePathStyle: true,
            defaultsMode: "standard",
            credentials: { accessKeyId: "id", secretAccessKey: "secret" },
        });
        const object = { Bucket: "bucket", Key: "key" };
        await client.send(new PutObjectCommand({ ...object, Body: "stored" }));
        const get = new GetObjectCommand(object);
        const text = await (await client.send(get)).Body?.transformToString();
        return Response.json([text, (await getSignedUrl(client, get)).includes("X-Amz-Signature")]);
    },
};
