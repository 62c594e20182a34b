// VitePress's own theme, with the mark's colours and the system's fonts.
import theme from "vitepress/theme-without-fonts";
import "./style.css";

export default theme;
