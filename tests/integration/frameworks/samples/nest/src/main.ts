import { NestFactory } from "@nestjs/core";
import { AppModule } from "./app.module.js";

const web = await NestFactory.create(AppModule);
await web.listen(Number(process.argv[2]), "127.0.0.1");
