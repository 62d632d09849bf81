import { GetObjectCommand, PutObjectCommand, S3Client } from "@aws-sdk/client-s3";
import { getSignedUrl } from "@aws-sdk/s3-request-presigner";
import { program } from "./lib/program.js";

export default program(async ({ mock }) => {
    const credentials = { accessKeyId: "id", secretAccessKey: "secret" };
    const client = new S3Client({ region: "test", endpoint: mock, forcePathStyle: true, defaultsMode: "standard", credentials });
    await client.send(new PutObjectCommand({ Bucket: "bucket", Key: "key", Body: "stored" }));
    const get = new GetObjectCommand({ Bucket: "bucket", Key: "key" });
    return [await (await client.send(get)).Body.transformToString(), (await getSignedUrl(client, get)).includes("Signature")];
});
