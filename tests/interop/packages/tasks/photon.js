import { PhotonImage, resize } from "@cf-wasm/photon";
import { program } from "./lib/program.js";

export default program(() => resize(new PhotonImage(new Uint8Array(256 * 256 * 4).fill(200), 256, 256), 64, 64, 1).get_bytes().length);
