require("./cases.cjs")(require("baton-client"), globalThis, jest);
