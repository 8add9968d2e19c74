// A page is bundled apart from the route handlers, so its server action has another copy of the tasks and of the package.
import { redirect } from "next/navigation";
import { welcome } from "../lib/tasks.ts";

async function signUp(form: FormData) {
  "use server";
  const run = await welcome.send({ name: String(form.get("name")) });
  redirect(`/?task=${run.id}`);
}

export default function Page() {
  return (
    <form action={signUp}>
      <input name="name" />
    </form>
  );
}
