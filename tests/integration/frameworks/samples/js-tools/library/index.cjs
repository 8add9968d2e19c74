module.exports = require("baton-client");
