import { Module } from "@nestjs/common";
import { Pool } from "pg";
import { BatonModule } from "./baton.js";
import { MailController } from "./mail.controller.js";
import { MailService } from "./mail.service.js";

@Module({
  imports: [BatonModule],
  controllers: [MailController],
  providers: [MailService, { provide: Pool, useFactory: () => new Pool({ connectionString: process.env.DATABASE_URL }) }],
})
export class AppModule {
  constructor(private readonly pool: Pool) {}

  async onModuleDestroy() {
    await this.pool.end();
    console.log("the pool is closed");
  }
}
